// Tells whether a handler awaits one of its calls, and whether a call has lost a race.
//
// A call returns a subclass of Promise, for which even `await` calls `then`. But `Promise.race` and `Promise.any` tell their members
// nothing, so both are wrapped. The wrappers differ from the originals only inside a workflow.
// Nothing tells which calls an async function or a `Promise.all` awaits, so such a member goes on after it has lost.
import { currentContext } from "../running/context.js";
import { type Timer, watchLongTimers } from "./long-timers.js";

/** Is told what a handler does with the promises of its calls. */
export interface Observer<Subject> {
  timerStarted(timer: Timer): void;
  awaited(subject: Subject): void;
  raced(race: Race<Subject>): void;
  decided(race: Race<Subject>): void;
  /** These are for a race that has no call among its members. They may be async functions that have made calls. */
  racedWithoutCalls(): void;
  decidedWithoutCalls(): void;
}

export interface Race<Subject> {
  readonly subjects: Subject[];
  /** A rejection decides a `Promise.race`, but not a `Promise.any`. */
  readonly endsAtFailure: boolean;
  /** How many of its other members are pending. Such a member is an async function, or something foreign such as a timer. */
  others: number;
}

/** Who cares about a promise. Each `then` adds a branch. A race is a branch of all its members, and is cut off when it is decided. */
export class Interest {
  #branches: Interest[] = [];
  #isCut = false;

  get isUsed(): boolean {
    return this.#branches.length > 0;
  }

  /** A promise that nobody has used yet is wanted too. */
  get isWanted(): boolean {
    return !this.#isCut && (!this.isUsed || this.#branches.some((branch) => branch.isWanted));
  }

  branch(branch = new Interest()): Interest {
    this.#branches = [...this.#branches.filter((other) => !other.#isCut), branch];
    return branch;
  }

  cut(): void {
    this.#isCut = true;
  }
}

/** `subjects` are the calls that can settle the promise. */
type Watch<Subject> = { observer: Observer<Subject>; subjects: Subject[]; interest: Interest };

class Watched<Value> extends Promise<Value> {
  declare watch: Watch<unknown>;

  static override get [Symbol.species]() {
    return Promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: this is a promise.
  override then<A, B>(...reactions: Parameters<typeof Promise.prototype.then<A, B>>): Promise<A | B> {
    return watched(super.then(...reactions), this.use());
  }

  use(interest?: Interest): Watch<unknown> {
    const watch = { ...this.watch, interest: this.watch.interest.branch(interest) };
    for (const subject of watch.subjects) watch.observer.awaited(subject);
    return watch;
  }
}

const thenUnseen = (promise: Promise<unknown>, ...reactions: (undefined | (() => void))[]): Promise<unknown> =>
  Reflect.apply(Promise.prototype.then, promise, reactions);

export function watched<Value, Subject>(source: Promise<Value>, watch: Watch<Subject>): Promise<Value> {
  const promise = Object.assign(new Watched<Value>((resolve, reject) => source.then(resolve, reject)), { watch });
  void thenUnseen(promise, undefined, () => {}); // A rejection that nobody awaits would end the process.
  return promise;
}

type Combinator = (this: unknown, members: Iterable<unknown>) => Promise<unknown>;

function watchRace(list: unknown[], endsAtFailure: boolean, combine: (members: unknown[]) => Promise<unknown>): Promise<unknown> {
  const interest = new Interest();
  const watches = list.flatMap((member) => (member instanceof Watched ? [member.use(interest)] : []));
  const { observer } = watches[0] as Watch<unknown>;
  const race = { subjects: watches.flatMap(({ subjects }) => subjects), endsAtFailure, others: list.length - watches.length };
  const members = list.map((member) => (member instanceof Watched ? thenUnseen(member) : Promise.resolve(member)));
  const leave = () => void race.others--;
  for (const [index, member] of members.entries()) if (!(list[index] instanceof Watched)) member.then(leave, leave);
  observer.raced(race);
  const outcome = combine(members).finally(() => {
    interest.cut();
    observer.decided(race);
    race.subjects.length = 0;
  });
  return watched(outcome, { observer, subjects: race.subjects, interest });
}

const observers = new WeakMap<object, Observer<unknown>>();
let isWatching = false;

/** Call it in the context of the workflow's handler. */
export function watchRaces<Subject>(observer: Observer<Subject>): void {
  observers.set(currentContext() as object, observer);
  if (isWatching) return;
  isWatching = true;
  watchLongTimers((timer) => observers.get(currentContext() as object)?.timerStarted(timer));
  for (const name of ["race", "any"] as const) {
    const original = Promise[name] as Combinator;
    const wrapper: Combinator = function (members) {
      const current = observers.get(currentContext() as object);
      if (!current || !(Symbol.iterator in Object(members))) return original.call(this, members);
      const list = [...members];
      const combine = (given: unknown[]) => original.call(this, given);
      if (list.some((member) => member instanceof Watched)) return watchRace(list, name === "race", combine);
      current.racedWithoutCalls();
      return combine(list).finally(() => current.decidedWithoutCalls());
    };
    Reflect.set(Promise, name, wrapper);
  }
}
