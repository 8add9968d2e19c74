// Reads a workflow's journal at the start of an attempt, and appends to it. The history changes only once a save is durable.
import type { Attempt } from "../running/attempt.js";
import { BatonError, GiveUp } from "../values/errors.js";
import { cutIntoPieces, type Header, JOURNAL_BYTES_MAX, type JournalRecord, lineOf, readJournal, type Stored } from "../values/journal.js";
import type { Save, WorkflowView } from "../values/records.js";
import { STORED_BYTES_MAX } from "../values/values.js";
import { History } from "./history.js";
import type { Client } from "./rules.js";

type Effects = Omit<Save, "checkpoint" | "keep" | "sequence">;

export class Store {
  readonly history = new History();
  readonly header: Header;
  readonly #attempt: Attempt;
  #stored: Stored;
  #sequence = 0;
  /** After a save that has failed, nobody knows which pieces the checkpoint has. */
  #failure: unknown;

  /** Throws GiveUp if a piece is lost, unless an operator has forced the redrive. */
  static async load(attempt: Attempt, client: Client, view: WorkflowView): Promise<Store> {
    const { taskId, token } = attempt.claim;
    const pieces: Uint8Array[] = [];
    let offset = 0;
    const reads = view.pieces.map((size) => {
      offset += size;
      return client.checkpointFrom(taskId, offset - size, token);
    });
    for (const read of await Promise.allSettled(reads)) {
      if (read.status === "fulfilled") {
        pieces.push(read.value);
        continue;
      }
      if (!(read.reason instanceof BatonError && read.reason.code === "data_loss")) throw read.reason;
      if (!view.forced) throw new GiveUp("a part of the saved steps is lost: `baton dead redrive --force` runs all steps again");
      return new Store(attempt, { ...readJournal([]), header: readJournal(pieces).header }, view.news);
    }
    return new Store(attempt, readJournal(pieces), view.news);
  }

  private constructor(attempt: Attempt, { header, records, pieces, loose }: ReturnType<typeof readJournal>, news: number) {
    this.header = header ?? { batonSteps: 2, run: 0, news };
    if (this.header.batonSteps !== 2) {
      throw new BatonError("unsupported_version", "the task's steps were saved by a newer version of this package");
    }
    this.#attempt = attempt;
    for (const record of records) this.history.add(record);
    this.#stored = { pieces, loose };
  }

  /** Lets the first save of a run write the header again, with the output of the handler's schema. */
  keepInput(input: string): void {
    this.header.input = input;
    this.#stored = readJournal([]);
    if (this.history.state) this.#stored.loose = Buffer.from(lineOf(this.header) + lineOf([this.history.state]));
  }

  /** Returns the task's count of news. Throws GiveUp, and changes nothing, if the records do not fit. */
  async save(records: JournalRecord[], effects: Effects): Promise<number> {
    const line = lineOf(records);
    const news = await this.#store({ ...(await this.#lastPiece(records, line)), ...effects });
    for (const record of JSON.parse(line)) this.history.add(record);
    return news;
  }

  /** Returns the fields with which a release saves the records. */
  lastSave(records: JournalRecord[]): Promise<Save> {
    return this.#lastPiece(records, lineOf(records));
  }

  /** Returns the fields with which a release replaces the journal by that of the next run. */
  restart(input: object, news: number, state: unknown): Save {
    const header = lineOf({ batonSteps: 2, run: this.header.run + 1, news, arguments: input });
    const checkpoint = header + (state === undefined ? "" : lineOf([{ is: "state", value: state, at: Date.now() }]));
    if (Buffer.byteLength(checkpoint) > STORED_BYTES_MAX) throw new GiveUp("the input and the state of job.restart() exceed 1 MiB");
    return { checkpoint, keep: 0, sequence: ++this.#sequence, step: true, childrenRead: true };
  }

  /** Saves the pieces that a long line fills, and returns the save that ends the line. */
  async #lastPiece(records: JournalRecord[], line: string): Promise<Save> {
    if (this.#failure) throw this.#failure;
    const bytes = this.#stored.pieces.reduce((sum, { length }) => sum + length, this.#stored.loose.length);
    const growing = records.find(({ is }) => is === "begun" || is === "round" || is === "done");
    if (growing && bytes + Buffer.byteLength(line) > JOURNAL_BYTES_MAX) {
      const advice = "store large results elsewhere, or begin a new run with job.restart()";
      throw new GiveUp(`the step '${growing.name}' does not fit, since the saved steps may total 32 MiB: ${advice}`);
    }
    let save: Save | undefined;
    for (const { keep, piece } of cutIntoPieces(this.#stored, bytes === 0 ? lineOf(this.header) + line : line)) {
      if (save) await this.#store(save);
      save = { keep, checkpoint: piece.toString(), sequence: ++this.#sequence };
      this.#stored = { pieces: [...this.#stored.pieces.slice(0, keep), piece], loose: Buffer.alloc(0) };
    }
    return save as Save;
  }

  async #store(save: Save): Promise<number> {
    try {
      return await this.#attempt.store(save);
    } catch (error) {
      const tooLarge = error instanceof BatonError && error.code === "too_large";
      this.#failure = tooLarge ? new GiveUp(`the steps cannot be saved: ${error.message}`) : error;
      throw this.#failure;
    }
  }
}
