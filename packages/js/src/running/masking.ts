// A logger cannot be asked what it masks. So the cluster stores of an error only what the logger's entries have too.
import { stripVTControlCharacters } from "node:util";

/** A frame of a stack, a label that the package has added, or a word with its punctuation. */
const PART = /(\n {4}at .*)|^(step '.*?': |Caused by: )|[^\s"'\\:=]+/gmu;
const JSON_ESCAPE = /\\(u[\da-fA-F]{4}|["\\bfnrt])/g;
const LEVEL = Symbol.for("level");
const MESSAGE = Symbol.for("message");
const PINO_HOOKS = Symbol.for("pino.hooks");

/** Also has each pair of neighbours, since the words of a masked address or path may all stand elsewhere. */
function wordsOf(text: string): string[] {
  const words = stripVTControlCharacters(text).match(/[\p{L}\p{N}]+/gu) ?? [];
  return [...words, ...words.slice(1).map((word, index) => `${words[index]} ${word}`)];
}

const unescaped = (entry: string) => entry.replace(JSON_ESCAPE, (found) => JSON.parse(`"${found}"`));

/** Replaces each run of words that one of the entries lacks, and drops each frame that all of them lack. An entry may be JSON. */
export function maskLike(entries: string[], text: string): string {
  const written = entries.map((entry) => new Set([entry, unescaped(entry)].flatMap(wordsOf)));
  const isIn = (part: string) => (words: Set<string>) => wordsOf(part).every((word) => words.has(word));
  const masked = text.replace(PART, (part, frame, label) => {
    if (frame) return written.some(isIn(frame)) ? frame : "";
    return label || written.every(isIn(part)) ? part : "***";
  });
  return masked === text ? text : masked.replace(/\*{3}([ :=]+\*{3})+/g, "***");
}

/** Returns a child of a pino logger that also adds its lines to the entries, or any other logger as it is. */
export function tapPino<T extends object>(logger: T, entries: string[]): T {
  const hooks = Object(logger)[PINO_HOOKS];
  const streamWrite = (line: string) => {
    entries.push(hooks.streamWrite?.(line) ?? line);
    return entries.at(-1);
  };
  return hooks ? Object.create(logger, { [PINO_HOOKS]: { value: { ...hooks, streamWrite } } }) : logger;
}

/** A transport of winston may write much later, so this runs the formats of those that take errors. */
export function entriesOfWinston(logger: object, fields: object): string[] {
  const { levels, level, silent, transports, defaultMeta } = Object(logger);
  const formatted = (info: object, { format } = Object(logger)) => (info && format ? format.transform({ ...info }, format.options) : info);
  const info = formatted({ ...defaultMeta, level: "error", [LEVEL]: "error", ...fields });
  return [...transports]
    .filter((transport) => !silent && !transport.silent && levels[transport.level || level] >= levels.error)
    .flatMap((transport) => formatted(info, transport) || [])
    .map((entry) => String(entry[MESSAGE] ?? entry.message));
}
