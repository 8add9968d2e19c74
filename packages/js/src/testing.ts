// `baton-client/testing`: a real cluster for an application's own tests.
import { spawn } from "node:child_process";
import { BatonError } from "./values/errors.js";
import { clearTimeout, setTimeout } from "./values/timers.js";
import { checkOptions } from "./values/values.js";

const START_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 10_000;

export type DevCluster = { readonly url: string; close(): Promise<void> };

/** Starts `baton dev` from PATH on free ports. `chaos` is true for the default plan, or a plan such as "again=5%". */
export async function devCluster(options: { chaos?: boolean | string } = {}): Promise<DevCluster> {
  checkOptions(options, ["chaos"]);
  const chaos = options.chaos ? [options.chaos === true ? "--chaos" : `--chaos=${options.chaos}`] : [];
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("BATON_")));
  const child = spawn("baton", ["dev", "--port-base", "0", ...chaos], { env, stdio: ["ignore", "ignore", "pipe"] });
  const ended = new Promise((resolve) => child.on("close", resolve));
  const terminate = () => child.kill();
  process.on("exit", terminate);
  const close = async () => {
    process.off("exit", terminate);
    terminate();
    const timer = setTimeout(() => child.kill("SIGKILL"), STOP_TIMEOUT_MS);
    await ended;
    clearTimeout(timer);
  };
  let output = "";
  const url = await new Promise<string | undefined>((resolve) => {
    child.stderr.setEncoding("utf8").on("data", (text) => {
      output = (output + text).slice(-65536);
      const found = /REST API: (\S+?)\/?\s/.exec(output);
      if (found) resolve(found[1]);
    });
    child.on("error", (error) => {
      output = `${error.message} (is baton on PATH?)`;
    });
    child.on("close", () => resolve(undefined));
    setTimeout(resolve, START_TIMEOUT_MS, undefined).unref();
  });
  if (url) return { url, close };
  await close();
  throw new BatonError("unavailable", `baton dev has not started: ${output.trim()}`);
}
