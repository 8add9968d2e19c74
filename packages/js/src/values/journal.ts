// The journal: the saved steps of an `app.workflow`, as lines of JSON in the pieces of its checkpoint.
// The first line is a header, and each further line is one save. The Python package, the page and `baton task show` read the same format.
import type { ChildFailure, Raised } from "./errors.js";

const PIECE_BYTES_MAX = 1 << 20;
/** A piece is cut between characters, and a character has up to four bytes. */
const FULL_PIECE_BYTES_MIN = PIECE_BYTES_MAX - 3;
const SMALL_PIECE_BYTES = 4096;
export const JOURNAL_BYTES_MAX = 32 << 20;

/** `run` counts the restarts, and `arguments` is the input that the last restart has given. */
export interface Header {
  batonSteps: number;
  run: number;
  arguments?: object;
  /** The task's count of news when the run began. */
  news?: number;
  /** The output of the handler's schema. */
  input?: string;
}
export type Kind = "step" | "sleep" | "wait" | "receive" | "any" | "gather";
export type Source = { kind: "signal" | "message" | "timeout"; name?: string | null };

/** Readers ignore the fields and the values of `is` that they do not know. */
export interface JournalRecord {
  is: "begun" | "retry" | "round" | "done" | "failed" | "cancelled" | "abandoned" | "fatal" | "reset" | "state";
  /** The unique name of a step or wait. Only a state has none. */
  name?: string;
  /** The first record of a name has it. */
  kind?: Kind;
  /** `at` and `until` are milliseconds since 1970, and only for display. `due` is by the task's clock. */
  at?: number;
  until?: number;
  due?: number;
  attempt?: number;
  counts?: boolean;
  signals?: string[];
  messages?: string[];
  from?: Source;
  value?: unknown;
  error?: string;
  raised?: Raised;
  total?: number;
  children?: string[];
  digest?: string;
  failed?: ChildFailure[];
  /** The results of failed children that a round has read again. */
  mended?: [index: number, value: unknown][];
  /** How many states the handler had set. */
  count?: number;
  redrives?: number;
  later?: string[];
}

/** What is stored, without a last line that was cut short. `loose` is the start of a piece that such a line has spoilt. */
export type Stored = { pieces: Buffer[]; loose: Buffer };
/** One save: the checkpoint becomes its first `keep` pieces and this one. */
export type Cut = { keep: number; piece: Buffer };

export const lineOf = (value: Header | JournalRecord[]) => `${JSON.stringify(value)}\n`;

/** There is no header if nothing has been saved. */
export function readJournal(pieces: readonly Uint8Array[]): Stored & { header: Header | undefined; records: JournalRecord[] } {
  const bytes = Buffer.concat(pieces);
  const end = bytes.lastIndexOf("\n") + 1;
  const [header, ...saves] = linesOf(bytes.subarray(0, end)).map((line) => JSON.parse(line));
  const whole: Buffer[] = [];
  let start = 0;
  for (const { length } of pieces) {
    if (start + length > end) break;
    whole.push(bytes.subarray(start, start + length));
    start += length;
  }
  return { header, records: saves.filter(Array.isArray).flat(), pieces: whole, loose: bytes.subarray(start, end) };
}

/**
 * Returns the saves that append a text. Small pieces are merged so that their sizes at least halve from one to the next.
 * So there are few pieces, and a byte is written again only a few times.
 */
export function cutIntoPieces({ pieces, loose }: Stored, text: string): Cut[] {
  const added = Buffer.concat([loose, Buffer.from(text)]);
  const tailStart = pieces.findLastIndex(({ length }) => length >= FULL_PIECE_BYTES_MIN) + 1;
  const overflows = pieces.slice(tailStart).reduce((sum, { length }) => sum + length, added.length) > PIECE_BYTES_MAX;
  let keep = pieces.length;
  for (let size = added.length; keep > tailStart; keep--) {
    const before = (pieces[keep - 1] as Buffer).length;
    if (!overflows && before >= 2 * size && before + size > SMALL_PIECE_BYTES) break;
    size += before;
  }
  const cuts: Cut[] = [];
  for (let rest = Buffer.concat([...pieces.slice(keep), added]); rest.length > 0; keep++) {
    let end = Math.min(rest.length, PIECE_BYTES_MAX);
    while (((rest[end] ?? 0) & 0xc0) === 0x80) end--;
    cuts.push({ keep, piece: rest.subarray(0, end) });
    rest = rest.subarray(end);
  }
  return cuts;
}

/** Looks for the last state in the end of a journal. It skips the first line, which is the header or may lack its start. */
export function lastState(window: Uint8Array): { value: unknown } | undefined {
  for (const line of linesOf(window).slice(1).reverse()) {
    const save: unknown = line.includes('"state"') ? JSON.parse(line) : [];
    const record = Array.isArray(save) ? (save as JournalRecord[]).findLast(({ is }) => is === "state") : undefined;
    if (record) return { value: record.value ?? null };
  }
  return undefined;
}

const linesOf = (bytes: Uint8Array) => Buffer.from(bytes).toString().split("\n").slice(0, -1);
