// The tab's visibility, and a clock that ticks while the tab is visible.
import { effect, signal } from "@preact/signals";
import { serverAheadMs } from "../api/rest";

export const visible = signal(!document.hidden);
document.addEventListener("visibilitychange", () => {
  visible.value = !document.hidden;
});

export const now = signal(Date.now());
effect(() => {
  if (!visible.value) return;
  const tick = () => {
    now.value = Date.now();
  };
  tick();
  const timer = setInterval(tick, 1000);
  return () => clearInterval(timer);
});

/** A text is a time of the server, and a number one of the browser. */
export const secondsSince = (time: string | number) =>
  Math.max(0, (now.value - (typeof time === "string" ? Date.parse(time) - serverAheadMs : time)) / 1000);

export const secondsUntil = (time: string) => (Date.parse(time) - serverAheadMs - now.value) / 1000;
