// One HTTP/1.1 connection to a manager, with one request at a time. It stands in for node:http, whose cost for each
// request would bound the rate of a worker with few slots.
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { clearInterval, setInterval } from "../values/timers.js";
import { now } from "../values/values.js";
import { readCredentials, type Settings } from "./settings.js";

const TICK = 0.25;
const CONNECT_TIMEOUT = 2;
const IDLE_TIMEOUT = 30;
const UPLOAD_BYTES_PER_SECOND_MIN = 256 << 10;
const RESPONSE_BYTES_MAX = 64 << 20;
/** The newest format of saved steps that this package reads. A worker that does not send it gets no task with such steps. */
const SAVED_STEPS = "Baton-Saved-Steps: 2\r\n";
/** Harmless greetings, and the answers that identify a server. Redis and memcached come first, because they ignore some of the others. */
const GREETINGS = Object.entries({
  "PING\r\n\r\n": { "^(\\+PONG|-(NOAUTH|NOPERM|DENIED|LOADING) )": "Redis or Valkey", "^ERROR\r\n": "memcached" },
  "BTN\0\r\n\r\n": { "^BTN\x01": "Baton, but not its HTTP port, which is usually 8080" }, // A frame of a wrong version.
  "\0\0\0\x08\x04\xd2\x16\x2f": { "^[NS]$": "PostgreSQL" }, // Its SSLRequest.
});

export interface Request {
  method: "GET" | "POST" | "PUT" | "DELETE";
  path: string;
  body?: string;
  /** Sent as `Prefer: wait`. */
  wait?: number;
  /** Sent as `Baton-From-Handler`. */
  fromHandler?: boolean;
  /** Sent as `Idempotency-Key`. */
  key?: string;
  /** The answer is bytes, and not a JSON object. */
  binary?: boolean;
}

type Response = { status: number; bytes: Buffer };

/** The first bytes of an answer are those of another protocol. */
export class NotHttp extends Error {}

function addressOf({ hostname, port, protocol }: URL) {
  return { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port || (protocol === "https:" ? 443 : 80)), autoSelectFamily: true };
}

/** Names a server that gives HTTP no answer, and so looks like a proxy whose manager is down. Silence ends the search. */
export async function identify(url: URL): Promise<string | undefined> {
  for (const [greeting, servers] of GREETINGS) {
    const socket = connect({ ...addressOf(url), timeout: 500 });
    socket.write(greeting, "latin1");
    const answer = await new Promise<string | undefined>((resolve) => {
      socket.on("data", (data) => resolve(data.toString("latin1"))).on("timeout", () => resolve(undefined));
      for (const event of ["error", "close"]) socket.on(event, () => resolve(""));
    }).finally(() => socket.destroy());
    if (answer === undefined) break;
    for (const [start, server] of Object.entries(servers)) if (new RegExp(start).test(answer)) return server;
  }
  return undefined;
}

export class Connection {
  /** Until this is true, no byte of a request has left. */
  established = false;
  timedOut = false;
  usedAt = now();
  readonly #socket: Socket;
  readonly #prefix: string;
  readonly #headers: string;
  #reader = new ResponseReader();
  #caller: { resolve(response: Response): void; reject(error: Error): void } | undefined;
  #silence = 0;
  #patience = IDLE_TIMEOUT;

  constructor(url: URL, settings: Settings, onClose: () => void) {
    const { bearer, ...certificates } = readCredentials(settings);
    const authorization = bearer ? `Authorization: Bearer ${bearer}\r\n` : "";
    this.#headers = `Host: ${url.host}\r\n${authorization}Content-Type: application/json\r\n${SAVED_STEPS}`;
    this.#prefix = url.pathname;
    const tls = url.protocol === "https:";
    const address = addressOf(url);
    const servername = isIP(address.host) ? undefined : address.host;
    this.#socket = tls ? connectTls({ ...address, ...certificates, servername }) : connect(address);
    const ticker = setInterval(() => this.#tick(), TICK * 1000).unref();
    this.#socket.once(tls ? "secureConnect" : "connect", () => {
      this.established = true;
      this.#socket.setNoDelay();
    });
    this.#socket.on("data", (data) => this.#receive(data)).on("end", () => this.#receive(null));
    this.#socket.on("error", (error) => this.#caller?.reject(error));
    this.#socket.on("close", () => {
      clearInterval(ticker);
      this.#caller?.reject(new Error("the connection was closed before the answer"));
      onClose();
    });
  }

  get usable(): boolean {
    return !this.#socket.destroyed && now() - this.usedAt < IDLE_TIMEOUT;
  }

  /** Fails after `patience` seconds of silence. Only a connection with an open request keeps the process alive. */
  exchange({ method, path, body = "", wait, fromHandler, key }: Request, patience: number): Promise<Response> {
    const bytes = Buffer.byteLength(body);
    const optional = `${wait ? `Prefer: wait=${wait}\r\n` : ""}${fromHandler ? "Baton-From-Handler: 1\r\n" : ""}`;
    const headers = `${this.#headers}${optional}${key ? `Idempotency-Key: ${key}\r\n` : ""}Content-Length: ${bytes}\r\n`;
    this.#silence = 0;
    this.#patience = patience + bytes / UPLOAD_BYTES_PER_SECOND_MIN;
    this.#socket.ref().write(`${method} ${this.#prefix}${path} HTTP/1.1\r\n${headers}\r\n${body}`);
    return new Promise((resolve, reject) => {
      this.#caller = { resolve, reject };
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  // Silence is counted in ticks, not read from a clock. A blocked event loop then counts as one tick however long it
  // lasts, and is not mistaken for a manager that hangs.
  #tick(): void {
    this.#silence += TICK;
    if (this.#silence <= Math.min(this.#patience, this.established ? Infinity : CONNECT_TIMEOUT)) return;
    this.timedOut = true;
    this.#socket.destroy(new Error(`no answer within ${this.#silence} s`));
  }

  #receive(data: Buffer | null): void {
    this.#silence = 0;
    try {
      const response = this.#reader.read(data);
      if (!data || !this.#caller || (response && !this.#reader.keepAlive)) this.close();
      if (!response) return;
      this.#caller?.resolve(response);
      this.#caller = undefined;
      this.#reader = new ResponseReader();
      this.#patience = IDLE_TIMEOUT;
      this.usedAt = now();
      this.#socket.unref();
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
  }
}

/** Parses one response. Its generators yield whenever they need more bytes. */
class ResponseReader {
  keepAlive = false;
  #unread: Buffer = Buffer.alloc(0);
  #received = 0;
  #ended = false;
  readonly #body: Buffer[] = [];
  readonly #parser = this.#response();

  /** Takes the next bytes, or null at the end of the stream, and returns the response once it is whole. */
  read(data: Buffer | null): Response | undefined {
    if (data) this.#unread = this.#unread.length ? Buffer.concat([this.#unread, data]) : data;
    this.#ended = !data;
    this.#received += data?.length ?? 0;
    if (this.#received > RESPONSE_BYTES_MAX) throw new Error("the answer is too large");
    return this.#parser.next().value;
  }

  *#response(): Generator<undefined, Response> {
    while (!this.#unread.length) yield;
    const start = this.#unread.toString("latin1", 0, 40);
    if (!"http/1.".startsWith(start.slice(0, 7).toLowerCase())) {
      throw new NotHttp(`the answer is not HTTP, and begins with ${JSON.stringify(start)}`);
    }
    const head = (yield* this.#textUntil("\r\n\r\n")).toLowerCase();
    const status = Number(/^http\/1\.[01] (\d{3})/.exec(head)?.[1]);
    if (!status) throw new Error("the answer is not HTTP");
    if (status < 200) return yield* this.#response();
    const length = status === 204 ? "0" : /\ncontent-length:\s*(\d+)/.exec(head)?.[1];
    if (/\ntransfer-encoding:.*chunked/.test(head)) yield* this.#chunks();
    else yield* this.#bodyBytes(Number(length ?? Infinity));
    this.keepAlive = head.startsWith("http/1.1") && !/\nconnection:.*close/.test(head) && !this.#unread.length;
    return { status, bytes: Buffer.concat(this.#body) };
  }

  *#chunks(): Generator<undefined, void> {
    for (let size = -1; size !== 0;) {
      size = Number.parseInt(yield* this.#textUntil("\r\n"), 16);
      if (!(size >= 0)) throw new Error("the answer has a malformed chunk");
      yield* this.#bodyBytes(size);
      while (yield* this.#textUntil("\r\n")); // An empty line ends a chunk, and the trailers after the last one.
    }
  }

  *#textUntil(end: string): Generator<undefined, string> {
    while (!this.#unread.includes(end)) yield;
    const text = this.#unread.toString("latin1", 0, this.#unread.indexOf(end));
    this.#unread = this.#unread.subarray(text.length + end.length);
    return text;
  }

  *#bodyBytes(count: number): Generator<undefined, void> {
    for (let left = count; ; yield) {
      const part = this.#unread.subarray(0, left);
      this.#body.push(part);
      this.#unread = this.#unread.subarray(part.length);
      left -= part.length;
      if (left === 0 || (left === Infinity && this.#ended)) return;
    }
  }
}
