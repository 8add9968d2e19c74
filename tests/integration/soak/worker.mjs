// The shop's JavaScript worker as the soak runs it: without its files, and reporting to the accounts that accounts.py describes.
import { openSync, writeSync } from "node:fs";
import { files } from "../../../examples/shop/js/services.mjs";
import { app } from "../../../examples/shop/js/tasks.mjs";

const ENDED = 255;
const accounts = openSync(process.env.SOAK_ACCOUNTS, "r+");

function report(job, state) {
  const number = job.headers["soak-number"];
  if (number) writeSync(accounts, Uint8Array.of(state), 0, 1, 2 * Number(number) + 1);
}

app.aroundRun(async (job, next) => {
  try {
    await next();
  } catch (error) {
    report(job, error.name === "GiveUp" ? ENDED : job.failures + 1);
    throw error;
  }
  report(job, ENDED);
});

files.save = async () => {};
app.work({ concurrency: 128 });
