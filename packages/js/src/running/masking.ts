// A logger cannot be asked what it masks. So the cluster stores of an error only what the logger's entries have too.

/** A frame of a stack, a label that the package has added, or a word. JSON escapes none of the characters in a word. */
const PART = /(\n {4}at .*)|^(step '.*?': |Caused by: )|[^\s\p{Cc}"'\\:=]+/gmu;
const LEVEL = Symbol.for("level");
const MESSAGE = Symbol.for("message");
const PINO_HOOKS = Symbol.for("pino.hooks");

/** Replaces each word that one of the entries lacks, and drops each frame that all of them lack. */
export function maskLike(entries: string[], text: string): string {
  const hasFrame = (entry: string, frame: string) => frame.split("\\").every((piece) => entry.includes(piece.trim()));
  return text.replace(PART, (part, frame, label) => {
    if (frame) return entries.some((entry) => hasFrame(entry, frame)) ? frame : "";
    return label || entries.every((entry) => entry.includes(part)) ? part : "***";
  });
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
export function entriesOfWinston(logger: object, message: string): string[] {
  const { levels, level, silent, transports, defaultMeta } = Object(logger);
  const formatted = (info: object, { format } = Object(logger)) => (info && format ? format.transform({ ...info }, format.options) : info);
  const info = formatted({ ...defaultMeta, level: "error", [LEVEL]: "error", message });
  return [...transports]
    .filter((transport) => !silent && !transport.silent && levels[transport.level || level] >= levels.error)
    .flatMap((transport) => formatted(info, transport) || [])
    .map((entry) => String(entry[MESSAGE] ?? entry.message));
}
