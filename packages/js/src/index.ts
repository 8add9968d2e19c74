// `baton-client`: all that the package offers to an application.
export { App, type AppOptions } from "./app.js";
export type { Handler, Hook } from "./handlers.js";
export { type Arrival, currentJob, type Job, type Winner } from "./job.js";
export type { Logger } from "./running/log.js";
export type { Testing } from "./running/memory.js";
export type { Worker, WorkOptions } from "./running/worker.js";
export type { MessageOptions } from "./sending/by-key.js";
export type { Followed } from "./sending/follow.js";
export { type FollowOptions, Run, SendManyError, type WaitOptions } from "./sending/run.js";
export type { ScheduleChange } from "./sending/schedules.js";
export type { FoundTask, Search, SearchOptions } from "./sending/search.js";
export type { Call, Outgoing, ScheduleOptions, Schema, SendOptions, Task, TaskOptions, Transaction } from "./sending/task.js";
export type { ReadOptions, Topic } from "./topic.js";
export {
  BatonError,
  CancelRequested,
  ChildFailed,
  type ChildFailure,
  ClaimLost,
  type Duration,
  GiveUp,
  OutcomeUnknown,
  PartialSearch,
  Postpone,
  ResultExpired,
  Retry,
  StepFailed,
  Suspended,
  TaskCancelled,
  TaskFailed,
  TimeoutError,
  WaitTimedOut,
} from "./values/errors.js";
export type { Json } from "./values/json.js";
export type { PublishOptions, Status, TaskInfo, TopicEvent } from "./values/records.js";
export { verifyWebhook, type WebhookHeaders } from "./values/webhooks.js";
export type { Step, StepOptions } from "./workflows/rules.js";
export type { WaitAnyOptions } from "./workflows/workflow.js";
