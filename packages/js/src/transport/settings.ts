// Where the managers are and how to log in, from an app's options and the environment.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Duration, invalid } from "../values/errors.js";
import { checkOptions, seconds } from "../values/values.js";

export interface AppOptions {
  /** An app with schedules needs a name that no other application of the cluster has. */
  name?: string | undefined;
  /** One or several managers. The default is BATON_URL, or else http://127.0.0.1:8080. */
  url?: string | readonly string[] | undefined;
  secret?: string | undefined;
  /** A file that holds the secret. The default is BATON_SECRET_FILE. */
  secretFile?: string | undefined;
  /** A folder with ca.crt, and with tls.crt and tls.key to log in by a certificate. The default is BATON_TLS_DIR. */
  tlsDir?: string | undefined;
  /** How long a send or another request is repeated. The default is 60 s. */
  sendTimeout?: Duration | undefined;
  /** Also uses the managers of the cluster that `url` does not list. The default is true if BATON_SPREAD is 1. */
  spread?: boolean | undefined;
}

export type Settings = ReturnType<typeof settingsOf>;

export function settingsOf(options: AppOptions) {
  checkOptions(options, ["name", "url", "secret", "secretFile", "tlsDir", "sendTimeout", "spread", "logger", "mask", "taskLogs"]);
  const { BATON_URL, BATON_SECRET_FILE, BATON_TLS_DIR } = process.env;
  const { url = BATON_URL, secret, secretFile = BATON_SECRET_FILE, tlsDir = BATON_TLS_DIR } = options;
  const addresses = String(url ?? "").match(/[^\s,]+/g) ?? ["127.0.0.1:8080"];
  const urls = addresses.map((address) => apiUrl(address, Boolean(tlsDir)));
  const spread = options.spread ?? process.env.BATON_SPREAD === "1";
  return { urls, secret, secretFile, tlsDir, spread, sendTimeout: seconds(options.sendTimeout ?? 60, "sendTimeout") };
}

function apiUrl(address: string, tls: boolean): string {
  if (address.includes("@")) throw invalid("a manager's URL takes no user or password: use BATON_SECRET_FILE");
  const text = address.includes("://") ? address : `${tls ? "https" : "http"}://${address}`;
  if (!/^https?:[^?#]*$/i.test(text) || !URL.canParse(text)) {
    throw invalid(`${JSON.stringify(address)} is not a manager's URL, such as http://host:8080 or https://[::1]:8080`);
  }
  const { protocol, origin, pathname } = new URL(text);
  if (tls && protocol === "http:") throw invalid(`a TLS folder is set, but ${origin} is not encrypted: use https://`);
  return `${origin}${pathname.replace(/(\/api(\/v1)?)?\/*$/, "")}/api/v1`;
}

function read(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw invalid(`cannot read ${path}: ${(error as Error).message}`);
  }
}

/** Each new connection reads the files again, so that a renewed secret or certificate is taken up. */
export function readCredentials({ secret, secretFile, tlsDir }: Settings) {
  const bearer = (secret ?? (secretFile ? read(secretFile) : undefined))?.trim();
  if (bearer !== undefined && !/^[ -~]+$/.test(bearer)) {
    throw invalid(`the secret${secret === undefined ? ` in ${secretFile}` : ""} must be one line of ASCII characters`);
  }
  if (!tlsDir) return { bearer };
  const ca = read(join(tlsDir, "ca.crt"));
  if (!existsSync(join(tlsDir, "tls.key"))) return { bearer, ca };
  return { bearer, ca, cert: read(join(tlsDir, "tls.crt")), key: read(join(tlsDir, "tls.key")) };
}
