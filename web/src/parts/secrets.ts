// Masks the values of fields that are named like secrets, by the rule of common/base/text/call_text.cc.

const PARTS =
  /password|passwd|passphrase|secret|token|apikey|accesskey|privatekey|credential|authorization|cookie|cardnumber|creditcard|sessionid/;
const WORDS = ["pwd", "pass", "auth", "pin", "otp", "cvv", "cvc", "ssn", "jwt", "dsn"];
const HARMLESS_KEYS = /^(|order|fair|idempotency|routing|cache|partition|sort|primary|object|file|s)$/;
const MASK = "***";

function isSecretName(name: string): boolean {
  const words = name
    .split(/[^A-Za-z]|(?<=[a-z])(?=[A-Z])/)
    .filter(Boolean)
    .map((word) => word.toLowerCase());
  const isKey = words.at(-1) === "key" && !HARMLESS_KEYS.test(words.at(-2) ?? "");
  return isKey || PARTS.test(words.join("")) || words.some((word) => WORDS.includes(word));
}

const containsSecret = (text: string) =>
  /Bearer |[?&]key=|:\/\/[^/ :]*:[^/ ]*@/.test(text) ||
  text
    .split(/[=:]/)
    .slice(0, -1)
    .some((before) =>
      isSecretName(
        before
          .trim()
          .split(/[ ?&;,{]/)
          .at(-1) ?? "",
      ),
    );

/** A text stays as it is, and anything else becomes JSON. */
export function maskedText(name: string, value: unknown): string {
  if (isSecretName(name)) return MASK;
  if (typeof value === "string") return containsSecret(value) ? MASK : value;
  return JSON.stringify(value, (key, inner) =>
    isSecretName(key) || (typeof inner === "string" && containsSecret(inner)) ? MASK : inner,
  );
}
