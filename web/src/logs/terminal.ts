// Turns what a program wrote for a terminal into coloured spans. No other control has any effect.
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: they are what this file looks for
import Anser from "anser";

export interface Span {
  text: string;
  /** As "R, G, B". */
  colour?: string;
  background?: string;
  decorations: string[];
}

const DECORATIONS = ["bold", "dim", "italic", "underline"];
const TITLE_OR_LINK = /\x1b\][^\x07\x1b\n]*(\x07|\x1b\\)/g;
const CHARACTER_SET = /\x1b[()][0-9A-Z]/g;
const UNFINISHED = /\x1b(\[[\d;]*)?$/;
// Anser would drop the rest of the line after a malformed sequence.
const MALFORMED = /\x1b(?!\[[<-?]*[\d;]*[@-~])/g;
const CONTROL = /(?![\t\n])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** Caret notation, as in ^G, where there is one. */
const symbolFor = (control: string) =>
  control < " " ? `^${String.fromCharCode(64 + control.charCodeAt(0))}` : "\ufffd";

export function spansOf(written: string): Span[] {
  // A carriage return starts a new line, so that nothing is overwritten.
  const text = written
    .replace(TITLE_OR_LINK, "")
    .replace(CHARACTER_SET, "")
    .replace(UNFINISHED, "")
    .replace(MALFORMED, symbolFor)
    .replace(/\r+\n?/g, "\n");
  return Anser.ansiToJson(text, { remove_empty: true }).map(({ content, fg, bg, decorations }) => ({
    text: content.replace(CONTROL, symbolFor),
    colour: fg ?? undefined,
    background: bg ?? undefined,
    decorations: decorations.filter((name) => DECORATIONS.includes(name)),
  }));
}
