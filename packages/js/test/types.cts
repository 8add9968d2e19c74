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
