// What tsc must accept and refuse. This file is only compiled.
import type * as baton from "baton-client";
import { App, type Job, type Run } from "baton-client";
import type { DevCluster } from "baton-client/testing";
import { z } from "zod";

const app = new App({ url: process.env.URL });
const welcome = app.task("welcome", { attempts: 3 }, async (_: { user: number; lang?: string }, job) => job.id);
const tidy = app.task("tidy", () => 7);
const resize = app.declare<{ file: string }, boolean>("resize");
const measure = app.task("measure", { input: z.object({ text: z.string().transform(Number) }) }, ({ text }) => text);

welcome.send({ user: 7 }, { delay: "5m" }) satisfies Promise<Run<string>>;
tidy.send() satisfies Promise<Run<number>>;
measure.send({ text: "7" }) satisfies Promise<Run<number>>;
app.sendMany([tidy.call(), resize.call({ file: "a" })]) satisfies Promise<[Run<number>, Run<boolean>]>;
declare const job: Job;
job.step("count", async () => 7) satisfies Promise<number>;
job.gather("both", [tidy.call(), resize.call({ file: "a" })]) satisfies Promise<[number, boolean]>;

// A result has the type in which it comes back through JSON.
type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
declare class Money {
  cents: number;
  format(): string;
}
interface Tree {
  planted: Date;
  note?: string;
  children: Tree[];
}
interface Row {
  id: number;
  tags: string[];
}
type Anything = null | number | string | Anything[] | { [key: string]: Anything };
const dated = app.task("dated", () => ({ at: new Date(), price: new Money(), list: [1, undefined] }));
type Dated = { at: string; price: { cents: number }; list: (number | null)[] };
const stepped = job.step("dated", async () => [new Date(), undefined] as const);
const gathered = job.gather("dated", [dated.call(), tidy.call()]);
const returned = dated.send().then((run) => run.result());
true satisfies Same<Awaited<typeof returned>, Dated>;
true satisfies Same<Awaited<typeof stepped>, readonly [string, null]>;
true satisfies Same<Awaited<typeof gathered>, [Dated, number]>;
true satisfies Same<baton.Json<string | undefined>, string | null>;
true satisfies Same<baton.Json<Awaited<ReturnType<() => Promise<void>>>[]>, null[]>;
true satisfies Same<baton.Json<Tree>["children"][number]["planted"], string>;
true satisfies Same<baton.Json<Tree>["note"], string | undefined>;
true satisfies Same<baton.Json<Record<string, Date | null>>, Record<string, string | null>>;
true satisfies Same<baton.Json<Map<string, number> | bigint>, never>;
true satisfies Same<baton.Json<{ data: unknown }>, { data: unknown }>;
true satisfies Same<baton.Json<Anything>, Anything>;
true satisfies Same<baton.Json<unknown>, unknown>;
true satisfies Same<baton.Json<RangeError>, { name: string; message: string }>;
// Types that were true before stay as they are.
export const cached = <T,>(action: () => Promise<T>): Promise<T> => job.step("cached", action);
export const boxed = <T,>(value: T): Promise<{ values: T[] }> => job.step("boxed", () => ({ values: [value] }));
export const resultOf = <T,>(run: Run<T>): Promise<T> => run.result();
export const all = <T,>(calls: baton.Call<T>[]): Promise<T[]> => job.gather("all", calls);
// @ts-expect-error: a Date comes back as a string, whatever the caller expects.
job.step("date", () => new Date()) satisfies Promise<Date>;
// @ts-expect-error: so does the result of a run.
app.run<Date>("1").result() satisfies Promise<Date>;
dated satisfies baton.Task<Record<string, never>, { at: Date }>;
app.run<Row[]>("1").result() satisfies Promise<Row[]>;
app.run<object>("1").result() satisfies Promise<object>;
app.run<{ text: string | undefined }>("1").result() satisfies Promise<{ text: string | undefined }>;
job.step("nothing", async () => {}) satisfies Promise<void>;
job.step("parsed", () => JSON.parse("7")) satisfies Promise<number>;
new App({ logger: console, mask: (text) => text.trim(), taskLogs: false }).onLastFailure((failed, error) =>
  console.log(failed.uid, failed.input, error),
);

const flow = app.workflow("flow", { attempts: 3 }, async ({ round }: { round: number }, job) =>
  round > 9 ? "done" : job.restart({ round: round + 1 }),
);
flow.send({ round: 1 }) satisfies Promise<Run<string>>;
job.step("pay", ({ key, attempt, signal }) => [key, attempt, signal.aborted], { attempts: 5, timeout: "30s" });
job.receive<number>("item", { timeout: "3d" }) satisfies Promise<number>;
job.waitAny("any", { signals: ["yes", "no"] }).then(({ kind, name }) => kind === "timeout" || name.length);
const raced = job.race({ near: async () => new Date(), far: ({ attempt }) => attempt });
raced satisfies Promise<{ name: "near"; value: string } | { name: "far"; value: number }>;

welcome.message("7", "note", { text: "hi" }, { start: { user: 7 } }) satisfies Promise<Run<string>>;
welcome.signal("7", "go") satisfies Promise<boolean>;
app.run("1").state<{ stage: string }>() satisfies Promise<{ stage: string } | null>;
({ start: { user: 7 } }) satisfies baton.MessageOptions<{ user: number }>;

app.tasks({ function: welcome, where: { user: 7n }, status: ["FAILED"] }) satisfies AsyncIterable<{ run: Run<string> }>;

// @ts-expect-error: the input of a start has the wrong type.
welcome.message("7", "note", 1, { start: { user: "7" } });
// @ts-expect-error: only a definition has a schedule.
tidy.send({}, { cron: "@daily" });
// @ts-expect-error: a wait may time out.
job.wait<string>("name", { timeout: "3d" }) satisfies Promise<string>;
// @ts-expect-error: a field has the wrong type.
welcome.send({ user: "7" });
// @ts-expect-error: the input is missing.
welcome.send();
// @ts-expect-error: a field is unknown.
welcome.options({ priority: 1 }).send({ user: 7, language: "en" });
// @ts-expect-error: an option is unknown.
welcome.send({ user: 7 }, { dealy: 1 });
// @ts-expect-error: options stand in the place of the input.
tidy.send({ delay: 1 });
// @ts-expect-error: an item lacks a field.
resize.sendMany([{ file: "a" }, {}]);
// @ts-expect-error: this is the schema's output, and not its input.
measure.send({ text: 7 });
// @ts-expect-error: the result has another type.
tidy.send() satisfies Promise<Run<string>>;
// @ts-expect-error: an input must be an object.
app.task("double", (count: number) => 2 * count);

// The types that users import, beside the classes. A name may be added here, and none may go.
export type Sending = [baton.AppOptions, baton.Task<object, unknown>, baton.TaskOptions, baton.SendOptions, baton.Call, baton.Outgoing];
export type Values = [baton.Duration, baton.Schema, baton.Transaction, baton.Status, baton.TaskInfo, baton.WaitOptions, baton.ChildFailure];
export type Running = [baton.Handler<object, unknown>, baton.Hook<Job, unknown>, baton.Job, baton.Worker, baton.WorkOptions];
export type Topics = [baton.Topic, baton.TopicEvent, baton.PublishOptions, baton.ReadOptions];
export type Others = [baton.ScheduleOptions, baton.ScheduleChange, baton.WebhookHeaders, baton.Testing, DevCluster];
export type Application = [baton.Logger, baton.Json<Date>];
export type Searches = [baton.Search, baton.SearchOptions, baton.FoundTask];
export type Workflows = [baton.Step, baton.StepOptions, baton.WaitAnyOptions, baton.Arrival, baton.Winner<{ a: 1 }>];
