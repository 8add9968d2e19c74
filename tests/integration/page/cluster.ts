// Controls a real cluster (daemons.py) without going through the page.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import type { Queue } from "../../../web/src/api/types.ts";

/** Generous, for sanitized daemons on a busy machine; nothing waits that long when all is well. */
export const PATIENCE_MS = 45_000;

export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = Date.now() + PATIENCE_MS;
  while (!(await holds())) {
    assert.ok(Date.now() < deadline, `not in time: ${what}`);
    await pause(50);
  }
}

export interface Claim {
  taskId: string;
  token: string;
}

export class Cluster {
  /** Of manager m1. */
  address = "";
  private readonly daemons = spawn(String(process.env.BATON_DAEMONS), { stdio: ["pipe", "pipe", "inherit"] });
  private readonly lines = createInterface(this.daemons.stdout)[Symbol.asyncIterator]();
  private readonly ended = once(this.daemons, "exit");

  async ready(): Promise<void> {
    this.address = await this.answer();
    await until("m1 is ready", async () => (await fetch(`${this.address}/readyz`)).ok);
  }

  async stop(): Promise<void> {
    this.daemons.stdin.end();
    assert.deepEqual(await this.ended, [0, null]);
  }

  async order(verb: "kill" | "start" | "drop" | "grow" | "baton" | "agent", ...rest: string[]): Promise<void> {
    this.daemons.stdin.write(`${JSON.stringify([verb, ...rest])}\n`);
    await this.answer();
  }

  /** While `body` runs, everything goes through the nginx of docs/guides/proxy.md. */
  async behindNginx(body: () => Promise<void>): Promise<void> {
    const direct = this.address;
    this.daemons.stdin.write('["nginx"]\n');
    this.address = await this.answer();
    await body().finally(() => {
      this.address = direct;
    });
  }

  private async answer(): Promise<string> {
    const { done, value } = await this.lines.next();
    assert.ok(!done, "daemons.py has ended");
    return value;
  }

  async call<T>(method: string, path: string, body?: object): Promise<T> {
    const headers = { "Content-Type": "application/json", "Baton-Saved-Steps": "2" };
    const response = await fetch(`${this.address}/api/v1${path}`, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    assert.ok(response.ok, `${method} ${path}: ${text}`);
    return JSON.parse(text);
  }

  /** Makes the queue, if there is none, as one that keeps its finished tasks. */
  queue(name: string): Promise<Queue> {
    return this.call("PATCH", `/queues/${encodeURIComponent(name)}`, { keep: "all" });
  }

  /** The ids, once the ledger knows of them. */
  async create(queue: string, count = 1, fields: object = {}): Promise<[string, ...string[]]> {
    const { created } = await this.queue(queue);
    const batch = Array(count).fill({ queue, payload: "x", ...fields });
    const { tasks } = await this.call<{ tasks: { taskId?: string }[] }>("POST", "/tasks", batch);
    const ids = tasks.map((task) => task.taskId ?? assert.fail(JSON.stringify(task)));
    await until("the ledger knows the tasks", async () => (await this.queue(queue)).created >= created + count);
    return ids as [string, ...string[]];
  }

  async claim(queue: string, worker = "tester"): Promise<Claim> {
    const path = `/queues/${encodeURIComponent(queue)}/claims?wait=20&lease=10m&worker=${encodeURIComponent(worker)}`;
    const { claims } = await this.call<{ claims: Claim[] }>("POST", path);
    return claims[0] ?? assert.fail(`no task in ${queue}`);
  }

  async report(
    { taskId, token }: Claim,
    what: "progress" | "checkpoint" | "release" | "complete" | "fail",
    body: object = {},
  ): Promise<void> {
    await this.call("POST", `/tasks/${taskId}/claims/${token}/${what}`, body);
  }

  async topic(name: string, settings: object = {}): Promise<void> {
    await this.call("POST", "/topics", { name, ...settings });
  }

  async publish(topic: string, ...events: object[]): Promise<void> {
    const answer = await this.call("POST", `/topics/${encodeURIComponent(topic)}/events`, events);
    assert.doesNotMatch(JSON.stringify(answer), /"error"/);
  }

  async createDead(queue: string, count: number, reason: string): Promise<void> {
    await this.call("POST", "/actions", { action: "kill", taskIds: await this.create(queue, count), reason });
  }
}
