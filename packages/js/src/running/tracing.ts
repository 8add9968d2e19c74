// Carries an OpenTelemetry trace from a sender into the handler. All copies of @opentelemetry/api 1.x share what the
// application has registered through global symbols. Reading those needs no import, so it also works in a bundle.

import type { Outgoing } from "../sending/task.js";
import { Postpone } from "../values/errors.js";
import { type Claim, hasSteps } from "../values/records.js";

const API = Symbol.for("opentelemetry.js.api.1");
const SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
const [KIND_PRODUCER, KIND_CONSUMER, STATUS_ERROR] = [3, 4, 2];

type Headers = Record<string, string>;
type Context = { getValue(key: symbol): Span | undefined; setValue(key: symbol, span: Span | undefined): Context };
type Span = { spanContext(): object; recordException(error: unknown): void; setStatus(to: object): void; end(): void };
interface Api {
  trace: { getTracer(name: string): { startSpan(name: string, options: object, parent: Context): Span } };
  context: { active(): Context; with<T>(context: Context, action: () => T): T };
  propagation: Record<"inject" | "extract", (context: Context, headers: Headers, access: object) => Context>;
}

const headerAccess = { get: Reflect.get, set: Reflect.set, keys: Object.keys };
const attributesOf = (queue: string) => ({ "messaging.system": "baton", "messaging.destination.name": queue });

function registered(): Api | undefined {
  const api = (globalThis as { [API]?: Api })[API];
  return api?.trace && api.context && api.propagation ? api : undefined;
}

async function inSpan<T>(api: Api, name: string, options: object, parent: Context, action: () => Promise<T>) {
  const span = api.trace.getTracer("baton-client").startSpan(name, options, parent);
  try {
    return await api.context.with(parent.setValue(SPAN, span), action);
  } catch (error) {
    if (error instanceof Postpone) throw error;
    span.recordException(error);
    span.setStatus({ code: STATUS_ERROR });
    throw error;
  } finally {
    span.end();
  }
}

export function traceSend<T>(calls: readonly Outgoing[], send: () => Promise<T>): Promise<T> {
  const api = registered();
  if (!api || !calls[0]) return send();
  const options = { kind: KIND_PRODUCER, attributes: attributesOf(calls[0].queue) };
  return inSpan(api, `send ${calls[0].name}`, options, api.context.active(), () => {
    for (const { headers } of calls) {
      if (!headers.traceparent) api.propagation.inject(api.context.active(), headers, headerAccess);
    }
    return send();
  });
}

/** A retry, a delayed task or a resumed workflow would stretch the sender's trace over hours, so it begins a new one with a link. */
export function traceRun(claim: Claim, run: () => Promise<unknown>): Promise<unknown> {
  const api = registered();
  if (!api) return run();
  const parent = api.propagation.extract(api.context.active().setValue(SPAN, undefined), claim.headers ?? {}, headerAccess);
  const sender = parent.getValue(SPAN);
  const root = claim.attempt > 1 || Boolean(claim.delay || claim.runAt) || hasSteps(claim);
  const links = root && sender ? [{ context: sender.spanContext() }] : [];
  const attributes = { ...attributesOf(claim.queue), "messaging.message.id": claim.taskId };
  return inSpan(api, `run ${claim.taskType ?? claim.queue}`, { kind: KIND_CONSUMER, root, links, attributes }, parent, run);
}
