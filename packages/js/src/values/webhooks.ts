// Verifies the requests of `baton consume --post`, which are signed as Standard Webhooks 1.0 says.
import { createHmac, timingSafeEqual } from "node:crypto";
import { BatonError, type Duration, invalid } from "./errors.js";
import { checkOptions, seconds } from "./values.js";

/** The headers of a request from node:http or from the Fetch API. */
export type WebhookHeaders = Readonly<Record<string, string | readonly string[] | undefined>> | { get(name: string): string | null };

/**
 * Returns the header webhook-id of a genuine request. Throws a BatonError with the code `unauthenticated` for any other.
 * `body` is the body as it arrived. `key` is the text of the signing key's file, and may have several keys, one on each line.
 */
export function verifyWebhook(
  body: string | Uint8Array | ArrayBuffer,
  headers: WebhookHeaders,
  key: string | Uint8Array,
  options: { tolerance?: Duration | undefined } = {},
): string {
  checkOptions(options, ["tolerance"]);
  const tolerance = seconds(options.tolerance ?? 300, "tolerance");
  const keys = decodeKeys(Buffer.from(key ?? "").toString());
  const content = body instanceof ArrayBuffer ? new Uint8Array(body) : body;
  if (typeof content !== "string" && !ArrayBuffer.isView(content)) {
    throw invalid("a signature covers the bytes of the body, so pass the body as it arrived, before it is parsed");
  }
  const [id, sentAt = "", signatures] = ["id", "timestamp", "signature"].map((name) => headerOf(headers, `webhook-${name}`));
  if (!id || !signatures || !/^\d{1,15}$/.test(sentAt)) {
    throw refused("one of the headers webhook-id, webhook-timestamp and webhook-signature is missing or malformed");
  }
  if (Math.abs(Date.now() / 1000 - Number(sentAt)) > tolerance) {
    throw refused(`its timestamp is more than ${tolerance} s away from this machine's clock`);
  }
  const given = signatures.split(" ").map((signature) => Buffer.from(signature));
  for (const each of keys) {
    const ours = Buffer.from(`v1,${createHmac("sha256", each).update(`${id}.${sentAt}.`).update(content).digest("base64")}`);
    if (given.some((theirs) => theirs.length === ours.length && timingSafeEqual(theirs, ours))) return id;
  }
  throw refused("no signature matches the key and the body");
}

function headerOf(headers: WebhookHeaders, name: string): string {
  if (typeof headers.get === "function") return headers.get(name) ?? "";
  const values = Object.entries(headers).flatMap(([each, value]) => (each.toLowerCase() === name ? value : []));
  return values.join(" ").trim();
}

function decodeKeys(text: string): Buffer[] {
  const words = (text.match(/\S+/g) ?? []).map((word) => word.replace(/^whsec_|=+$/g, ""));
  if (words.length === 0 || words.some((word) => !/^[A-Za-z0-9+/]+$/.test(word) || word.length % 4 === 1)) {
    throw invalid("the signing key is empty or malformed: it must be whsec_ followed by Base64");
  }
  return words.map((word) => Buffer.from(word, "base64"));
}

const refused = (reason: string) => new BatonError("unauthenticated", `the webhook is refused: ${reason}`);
