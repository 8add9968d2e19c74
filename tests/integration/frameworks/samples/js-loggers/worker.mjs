// A worker whose tasks fail. Its argument names the logger, and each logger masks the token in its own way.
import { ConsoleLogger, Logger } from "@nestjs/common";
import { App, Retry } from "baton-client";
import pino from "pino";
import winston from "winston";

const mask = (text) => text.replaceAll("hunter2", "***");
const maskError = ({ message, stack }) => ({ message: mask(message), stack: mask(stack) });
const maskingFormat = winston.format.printf(({ level, message, stack }) => mask(`${level} ${message} ${stack}`));
const maskMessage = winston.format((info) => Object.assign(info, { message: mask(info.message) }));
const file = (options) => new winston.transports.File({ filename: "worker.log", ...options });

class MaskingLogger extends ConsoleLogger {
  error(...values) {
    super.error(...values.map(mask));
  }
}

function logMethod([fields, message], method) {
  method.call(this, fields.err ? { err: maskError(pino.stdSerializers.err(fields.err)) } : fields, message);
}

const loggers = {
  pino: () => pino({ hooks: { streamWrite: mask } }),
  "pino-child": () => loggers.pino().child({ module: "tasks" }),
  "pino-log-method": () => pino({ hooks: { logMethod } }),
  "pino-serializer": () => pino({ serializers: { err: pino.stdSerializers.wrapErrorSerializer(maskError) } }),
  "pino-redact": () => pino({ redact: ["err.message", "err.stack"] }),
  "pino-pin": () => pino({ hooks: { streamWrite: (line) => line.replace(/pin=\d+/g, "pin=?") } }),
  "pino-mail": () => pino({ hooks: { streamWrite: (line) => line.replace(/\w+@[\w.]+/g, "?") } }),
  "pino-plain": () => pino(),
  "pino-quiet": () => pino({ level: "fatal" }),
  winston: () => winston.createLogger({ format: maskingFormat, transports: [new winston.transports.Console()] }),
  "winston-file": () => winston.createLogger({ format: maskingFormat, transports: [file()] }),
  "winston-message": () => winston.createLogger({ format: winston.format.combine(maskMessage(), winston.format.json()), transports: [file()] }),
  "winston-transport": () => winston.createLogger({ transports: [new winston.transports.Console(), file({ format: maskingFormat })] }),
  "winston-no-stack": () => winston.createLogger({ format: winston.format.printf(({ message }) => message), transports: [file()] }),
  "winston-default": () => winston.configure({ format: maskingFormat, transports: [file()] }) ?? winston,
  // Like bunyan without serializers, it writes the error as JSON, which has no message.
  "like-bunyan": () => ({ child() {}, warn() {}, error: (...values) => process.stdout.write(`${mask(JSON.stringify(values))}\n`) }),
  "wrapped-console"() {
    const { error } = console;
    console.error = (...values) => error(...values);
  },
  "winston-plain": () => winston.createLogger({ transports: [file()] }),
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

const app = new App({ logger: loggers[process.argv[2]]() });
app.task("calculate", () => divide());
app.task("logIn", (_, job) => job.step("first try", logIn));
app.task("retry", () => Promise.reject(new Retry("soon")));
app.task("edit", () => {
  const error = new Error("the query has failed");
  throw Object.assign(error, { stack: error.stack, message: Array.from({ length: 80 }, (_, i) => `\x1b[31mrow${i}\x1b[0m`).join(" ") });
});
app.task("pin", () => Promise.reject(new Error(`pin=${String(Date.now()).slice(0, 4)}`)));
app.task("mail", () => Promise.reject(new Error("no jane@shop.example at shop.example/users/jane")));
app.work();
