// Node's own timers, as they were when the package was loaded. The fake timers of an application's tests must not stop the package.
import timers from "node:timers";
import promises from "node:timers/promises";

export const { setImmediate, setTimeout, clearTimeout, setInterval, clearInterval } = timers;
export const { setImmediate: nextTurn, setTimeout: sleep } = promises;
