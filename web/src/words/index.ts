// The words of the chosen language. A component that asks for them is drawn again when it changes.
import { Refusal } from "../api/rest";
import { language } from "../settings";
import { de } from "./de";
import { en, type Words } from "./en";
import { zh } from "./zh";

export const DICTIONARIES = { en, de, zh };

export const words = (): Words => DICTIONARIES[language.value];

/** A task stores only its reason. The ledger and all workers give an attempt that has run out of time a reason of exactly this form. */
export const isTimeout = (reason = "") => /^timeout after [\d.e+]+ s$/.test(reason);

/** A cause that a newer server has learnt is shown by its name. Only the reason tells a timeout from a lost claim. */
export function causeText(cause: string, reason?: string): string {
  const { causes } = words();
  if (isTimeout(reason) && cause === "uncertain") return causes.attempt_timeout;
  if (isTimeout(reason) && cause === "expiries_spent") return causes.timeouts_spent;
  const known: Record<string, string> = causes;
  return known[cause] ?? cause;
}

/** The types that agents know have a name. Any other is the user's own word. */
export function typeText(type: string): string {
  const known: Record<string, string> = words().form.types;
  return known[type.toUpperCase()] ?? type;
}

/** The type that is shown by this name in any language, or else the text itself. In lower case it is the user's own. */
export const typeNamed = (text: string) =>
  Object.values(DICTIONARIES)
    .flatMap(({ form }) => Object.entries(form.types))
    .find(([, name]) => name === text)?.[0] ?? text;

export function errorText(error: unknown): string {
  if (!(error instanceof Refusal)) return words().frame.noAnswer;
  return [error.problem.detail, error.problem.hint].flatMap((part) => (part ? asSentence(part) : [])).join(" ");
}

export const asSentence = (text: string) =>
  text.charAt(0).toUpperCase() + text.slice(1) + (/[.?!。]$/.test(text) ? "" : ".");
