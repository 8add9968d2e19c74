// The operations of one claim that Baton has not confirmed yet, in their order. Log text is joined into chunks.
import type { Ending, Update } from "../../values/records.js";

/** The ledger keeps only about 500 chunks, so a chunk is sent again with the new text until it has this length. */
const CHUNK_LENGTH_MIN = 4096;
const CHUNK_LENGTH_MAX = 32768;
const PIECES = /.{1,16384}/gsu;
/** While this many operations wait, which is over 8 MiB of text, further log lines are dropped. */
const BACKLOG_MAX = 256;

type Chunk = Extract<Update, { op: "log" }> & { offset: number };
export type Operation = Update | Ending;

export class Outbox {
  operations: Operation[] = [];
  /** So many of the first operations are in a request, and must not change. */
  inFlight = 0;
  #lastChunk: Chunk | undefined;
  #logBytes = 0;
  #droppedBytes = 0;
  /** How often in a row the first operation has found no room. */
  refusals = 0;

  add(operation: Operation): void {
    if (operation.op === "progress") {
      const outdated = this.operations.findLastIndex(({ op }) => op === "progress");
      if (outdated >= this.inFlight) this.operations.splice(outdated, 1);
    } else if (operation.op === "log" && !operation.stream && this.operations.length >= BACKLOG_MAX) {
      this.#droppedBytes += Buffer.byteLength(operation.text);
      return;
    } else if (this.#droppedBytes > 0) {
      this.#write(`[baton: dropped ${this.#droppedBytes} bytes that came faster than they could be stored]\n`);
      this.#droppedBytes = 0;
    }
    if (operation.op !== "log") this.operations.push(operation);
    else for (const piece of operation.text.match(PIECES) ?? []) this.#write(piece, operation.stream);
  }

  /** Drops the log if it holds up a checkpoint or the ending, and says whether it did. */
  dropLog(): boolean {
    if (this.operations[0]?.op !== "log" || this.operations.every(({ op }) => op === "log" || op === "progress")) return false;
    this.operations = this.operations.filter(({ op }) => op !== "log");
    return true;
  }

  #write(text: string, stream?: "stderr"): void {
    const last = this.#lastChunk?.stream === stream ? this.#lastChunk : undefined;
    if (last && last.text.length < CHUNK_LENGTH_MAX && this.operations.lastIndexOf(last) >= this.inFlight) {
      last.text += text;
    } else {
      const start = last && last.text.length < CHUNK_LENGTH_MIN ? last : { offset: this.#logBytes, text: "" };
      this.#lastChunk = { op: "log", offset: start.offset, text: start.text + text, stream };
      this.operations.push(this.#lastChunk);
    }
    this.#logBytes += Buffer.byteLength(text);
  }
}
