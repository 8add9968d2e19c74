// Sending through the outbox: calls `baton.enqueue` on the application's own connection to PostgreSQL.
// The driver's errors are passed on unchanged, because applications rely on them to retry a transaction.
import { randomUUID } from "node:crypto";
import { invalid } from "../values/errors.js";
import type { NewTask } from "../values/records.js";
import type { Call, Transaction } from "./task.js";

/** One statement takes the whole list. The payload stays a string within the JSON, which keeps its bytes. */
const ENQUEUE =
  "SELECT count(baton.enqueue(task->>'queue', task->>'payload', options => task - 'queue' - 'payload')) " +
  "FROM jsonb_array_elements($1::text::jsonb) AS task";
const NOT_A_CLIENT = "tx must be a client of the package pg";
const UNSTORABLE = /\\u(0000|d[89a-f])/;

export function transactionOf(calls: readonly Call[]): Transaction | undefined {
  const [tx, ...others] = new Set(calls.map(({ options }) => options.tx ?? undefined));
  if (others.length > 0) throw invalid("all calls of a list must have the same tx, or none");
  return tx;
}

/** Returns the task with a key, by which its run finds it. */
export function forOutbox(task: NewTask): NewTask & { requestId: string } {
  if (task.parent || task.withCompletion) {
    throw invalid("a child cannot be sent with tx, because its parent's attempt may be over when the transaction commits");
  }
  if (UNSTORABLE.test(JSON.stringify(task).replaceAll("\\\\", ""))) {
    throw invalid("with tx, an option cannot contain a NUL or half of a surrogate pair, which PostgreSQL does not store");
  }
  return { ...task, requestId: String(task.requestId ?? "") || randomUUID() };
}

/** Neither commits nor rolls back. */
export async function enqueue(tx: Transaction, tasks: NewTask[]): Promise<void> {
  if (typeof tx.query !== "function") throw invalid(NOT_A_CLIENT);
  if ("idleCount" in tx) throw invalid("tx is a pool, which would write outside of your transaction: pass the client from pool.connect()");
  // The pools of other libraries have a method query() too. Both of pg's clients have this one.
  if (!("getTypeParser" in tx)) throw invalid(NOT_A_CLIENT);
  await tx.query(ENQUEUE, [JSON.stringify(tasks)]);
}
