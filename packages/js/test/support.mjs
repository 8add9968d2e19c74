// What the tests share: running programs that use the package, and the README's code.
import { execFile } from "node:child_process";
import { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

for (const name of ["BATON_URL", "BATON_SECRET_FILE", "BATON_TLS_DIR", "BATON_SPREAD"]) delete process.env[name];

export const root = fileURLToPath(new URL("..", import.meta.url));
export const slow = { skip: !process.env.BATON_SLOW && "needs BATON_SLOW=1" };
export const soon = { timeout: 40 };

/** The promise has the process as `child`, and rejects unless that exits with 0. */
export function node(args, variables) {
  const options = { cwd: root, env: { ...process.env, ...variables }, timeout: 60_000, killSignal: "SIGKILL" };
  return promisify(execFile)(process.execPath, args, options);
}

export function program(source, url, type = "module") {
  const running = node([`--input-type=${type}`], { BATON_URL: url });
  running.child.stdin.end(source);
  return running;
}

/** A logger that keeps what it gets. It emits "error logged" and "warning". */
export function newLogger() {
  const logger = Object.assign(new EventEmitter(), { errors: [], warnings: [] });
  logger.error = (message, error) => logger.errors.push({ message, error }) && logger.emit("error logged");
  logger.warn = (message) => logger.warnings.push(message) && logger.emit("warning");
  return logger;
}

export function readmeCode(language) {
  const blocks = readFileSync(`${root}/README.md`, "utf8").matchAll(/^```(\w+)\n(.*?)^```/gms);
  return [...blocks].flatMap((block) => (block[1] === language ? block[2] : [])).join("");
}

export const manual = readmeCode("ts");
