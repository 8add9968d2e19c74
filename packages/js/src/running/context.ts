// Knows which handler the running code belongs to.
import { AsyncLocalStorage } from "node:async_hooks";
import { shared } from "../values/shared.js";

export type Context = { log(...values: unknown[]): void; readonly logging: { taskLogs: boolean; storesDiverted(): boolean } };

const running = shared("context", () => new AsyncLocalStorage<Context | undefined>());

export const currentContext = () => running.getStore();
export const inContext = <T>(context: Context | undefined, action: () => T): T => running.run(context, action);
