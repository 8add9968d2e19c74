// The actions on topics that need no form.
import { ask, askAndDo, perform } from "../actions";
import { api } from "../api/rest";
import type { Settings, TopicEvent } from "../api/types";
import { go, toView } from "../route";
import { words } from "../words";

export function removeTopic(name: string) {
  const { topics } = words();
  return askAndDo(topics.askRemove(name), topics.removeMeans, topics.remove, async () => {
    await api.removeTopic(name);
    go(toView("topics"));
    return topics.removed(name);
  });
}

export function unsubscribe(name: string, queue: string) {
  const { topics } = words();
  return askAndDo(topics.askUnsubscribe(queue), topics.unsubscribeMeans, topics.unsubscribe, async () => {
    await api.unsubscribe(name, queue);
    return topics.unsubscribed(queue);
  });
}

/** Returns the notice's text. */
export async function seek(topic: string, queue: string, how: object): Promise<string> {
  const { topics } = words();
  const { dead, held } = (await api.seek(topic, queue, how)).oldTasks;
  return dead + held > 0 ? `${topics.moved(queue)} ${topics.stay(dead, held)}` : topics.moved(queue);
}

/** Deletes only the value that was shown. Its subject takes the tombstone to the same subscriptions. */
export function deleteValue(name: string, { entity = "", subject, offset }: Omit<TopicEvent, "time">) {
  const { topics } = words();
  return askAndDo(topics.askDelete(entity), topics.deleteMeans, topics.delete, async () =>
    topics.published((await api.publish(name, { entity, subject, deleted: true, ifOffset: offset })).offset),
  );
}

/** How many events the limits would drop. It takes all events to be of one size. */
async function lossText(name: string, { keepAge, keepBytes }: Settings): Promise<string> {
  const { topics } = words();
  const { leader, first = 0, end = 0, bytes = 0 } = await api.topic(name);
  if (!leader) return topics.unknownLoss;
  const all = end - first;
  let kept = Number(keepBytes) && bytes > Number(keepBytes) ? Math.floor((all * Number(keepBytes)) / bytes) : all;
  if (Number(keepAge)) {
    const { events, next } = await api.readTopic(name, { from: `${Math.round(Number(keepAge) * 1000)}ms`, limit: 1 });
    kept = Math.min(kept, Math.max(0, end - (events[0]?.offset ?? next)));
  }
  return topics.loss(all - kept, all);
}

export const changeLimits = (name: string, changes: Settings, before: Settings): Promise<boolean> =>
  perform(words().acting.working, async () => {
    const { settings, topics } = words();
    const limit = (amount: unknown) => Number(amount) || Infinity;
    const drops = Object.entries(changes).some(([key, value]) => limit(value) < limit(before[key]));
    const loss = drops && (await lossText(name, changes).catch(() => topics.unknownLoss));
    if (loss && !(await ask({ title: settings.drop, text: `${loss} ${topics.dropMeans}`, label: settings.save })))
      return undefined;
    await api.setTopic(name, changes);
    const back = Object.fromEntries(Object.keys(changes).map((key) => [key, String(before[key])]));
    return {
      text: settings.saved(name, Object.keys(changes).length),
      tone: "good",
      undo: drops ? undefined : () => changeLimits(name, back, changes),
    };
  });
