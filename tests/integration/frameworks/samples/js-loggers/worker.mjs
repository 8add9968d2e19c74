// A worker whose tasks fail. Its first argument names the logger, which masks the token in its own way. A second one adds the option mask.
import { ConsoleLogger, Logger } from "@nestjs/common";
import { App, Retry } from "baton-client";
import pino from "pino";
import winston from "winston";

const mask = (text) => text.replaceAll("hunter2", "***");
const maskingFormat = winston.format.printf(({ level, message, stack }) => mask(`${level} ${message} ${stack}`));
const file = (options) => new winston.transports.File({ filename: "worker.log", ...options });

class MaskingLogger extends ConsoleLogger {
  error(...values) {
    super.error(...values.map(mask));
  }
}

const loggers = {
  pino: () => pino({ hooks: { streamWrite: mask } }),
  "pino-transport": () => pino({ transport: { target: "./transport.mjs" } }),
  "pino-redact": () => pino({ redact: ["err.message", "err.stack"] }),
  "pino-quiet": () => pino({ level: "fatal" }),
  winston: () => winston.createLogger({ format: maskingFormat, transports: [new winston.transports.Console()] }),
  "winston-file": () => winston.createLogger({ format: maskingFormat, transports: [file()] }),
  "winston-default": () => winston.configure({ format: maskingFormat, transports: [file()] }) ?? winston,
  // Like bunyan without serializers, it writes the error as JSON, which has no message.
  "like-bunyan": () => ({ child() {}, warn() {}, error: (...values) => process.stdout.write(`${mask(JSON.stringify(values))}\n`) }),
  later: () => ({ warn() {}, error: (message) => setImmediate(() => console.error(mask(message))) }),
  "wrapped-console"() {
    const { error } = console;
    console.error = (...values) => error(...values);
  },
  "winston-quiet": () => winston.createLogger({ levels: { fatal: 0, error: 1, warn: 2 }, level: "fatal", transports: [file()] }),
  nest() {
    Logger.overrideLogger(new MaskingLogger());
    return new Logger("Baton");
  },
};

function divide() {
  const error = new RangeError("division by zero", { cause: new Error("the token is hunter2") });
  throw Object.assign(error, { request: "a field with secrets" });
}

function logIn() {
  throw new Error('the "shop" refuses\ntoken=hunter2', { cause: new Error("hunter2 has expired") });
}

const app = new App({ logger: loggers[process.argv[2]](), mask: process.argv[3] && mask });
app.task("calculate", () => divide());
app.task("logIn", (_, job) => job.step("first try", logIn));
app.task("retry", () => Promise.reject(new Retry("soon")));
app.task("edit", () => {
  const error = new Error("the query has failed");
  throw Object.assign(error, { stack: error.stack, message: Array.from({ length: 80 }, (_, i) => `\x1b[31mrow${i}\x1b[0m`).join(" ") });
});
app.work();
