// A transport of pino that masks the token. It runs in a thread of its own.
import { writeSync } from "node:fs";
import { Writable } from "node:stream";

export default () =>
  new Writable({
    write(lines, _, done) {
      writeSync(1, String(lines).replaceAll("hunter2", "***"));
      done();
    },
  });
