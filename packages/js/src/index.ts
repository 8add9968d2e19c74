// `baton-client`: all that the package offers to an application.
export { App } from "./app.js";
export {
  BatonError,
  ChildFailed,
  type ChildFailure,
  ClaimLost,
  GiveUp,
  OutcomeUnknown,
  Postpone,
  ResultExpired,
  Retry,
  SendManyError,
  Suspended,
  TaskCancelled,
  TaskFailed,
  TimeoutError,
} from "./errors.js";
export type { Handler, Hook } from "./handlers.js";
export { currentJob, type Job } from "./job.js";
export type { Testing } from "./memory.js";
export { Run, type Status, type TaskInfo, type WaitOptions } from "./run.js";
export type { ScheduleChange, ScheduleOptions } from "./schedules.js";
export type { AppOptions } from "./settings.js";
export type { Call, Outgoing, Schema, SendOptions, Task, TaskOptions } from "./task.js";
export type { PublishOptions, ReadOptions, Topic, TopicEvent } from "./topic.js";
export type { Transaction } from "./transaction.js";
export type { Duration } from "./values.js";
export { verifyWebhook, type WebhookHeaders } from "./webhooks.js";
export type { Worker, WorkOptions } from "./worker.js";
