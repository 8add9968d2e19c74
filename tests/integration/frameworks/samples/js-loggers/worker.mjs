// A worker whose one task fails. Its argument names the logger, and each logger masks the token in its own way.
import { ConsoleLogger, Logger } from "@nestjs/common";
import { App } from "baton-client";
import pino from "pino";
import winston from "winston";

const mask = (text) => text.replaceAll("hunter2", "***");

class MaskingLogger extends ConsoleLogger {
  error(...values) {
    super.error(...values.map(mask));
  }
}

const loggers = {
  pino: () => pino({ hooks: { streamWrite: mask } }),
  winston() {
    const format = winston.format.printf(({ level, message, stack }) => mask(`${level} ${message} ${stack}`));
    return winston.createLogger({ format, transports: [new winston.transports.Console()] });
  },
  nest() {
    Logger.overrideLogger(new MaskingLogger());
    return new Logger("Baton");
  },
};

function divide() {
  const error = new RangeError("division by zero", { cause: new Error("the token is hunter2") });
  throw Object.assign(error, { request: "a field with secrets" });
}

const app = new App({ logger: loggers[process.argv[2]]() });
app.task("calculate", () => divide());
app.work();
