// The words of the chosen language. A component that asks for them is drawn again when it changes.
import { Refusal } from "../api/rest";
import { language } from "../settings";
import { de } from "./de";
import { en, type Words } from "./en";
import { zh } from "./zh";

export const DICTIONARIES = { en, de, zh };

export const words = (): Words => DICTIONARIES[language.value];

/** A cause that a newer server has learnt is shown by its name. */
export function causeText(cause: string): string {
  const known: Record<string, string> = words().causes;
  return known[cause] ?? cause;
}

export function errorText(error: unknown): string {
  if (!(error instanceof Refusal)) return words().frame.noAnswer;
  return [error.problem.detail, error.problem.hint].flatMap((part) => (part ? asSentence(part) : [])).join(" ");
}

export const asSentence = (text: string) =>
  text.charAt(0).toUpperCase() + text.slice(1) + (/[.?!]$/.test(text) ? "" : ".");
