// What needs attention, in English. The server words its warnings itself: see manager/service/status.
import { number } from "../format";
import type { Sentences } from "./sentences";

export const needs = {
  title: "Needs attention",
  nothing: "Nothing needs attention.",
  partial: "Not everything could be examined, so there may be further problems.",
  runbook: "Runbook",
  look: "Show",
  more: (n: number) => `And ${number(n)} more.`,
  own: (name: string) => `Manager ${name}, which serves this page, does not answer.`,
  older: "The center is older than this page, and does not tell which work fails.",
  advice: {
    older: "Upgrade the center to see failures, rates and past events.",
    own: "The tasks that it stores wait for it.",
    startOwn: "Start it again, or check your network.",
    ownWithCopies: "The other managers serve its tasks if their shard has a majority.",
    others: "Other managers serve this page too:",
  },
  sentences: undefined as Sentences | undefined,
};
