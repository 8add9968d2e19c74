// Keyboard shortcuts. A control declares its own shortcut in aria-keyshortcuts.
import { mayOpen } from "../live/caller";
import { go, toView } from "../route";

/** In the order of the navigation, each with the letter that follows "g". */
export const VIEWS = [
  ["overview", "o"],
  ["functions", "f"],
  ["tasks", "t"],
  ["queues", "q"],
  ["schedules", "s"],
  ["dead", "d"],
  ["workers", "w"],
  ["events", "e"],
  ["cluster", "c"],
  // These two appear once the cluster has one, and move nothing aside here.
  ["topics", "p"],
  ["exchanges", "b"],
  ["new", "n"],
] as const;

/** Whoever may not see the overview begins with the first view that is open to them. */
export const shownFor = (view: string) => (view === "overview" && VIEWS.find(([one]) => mayOpen(one))?.[0]) || view;

const TAKES_KEYS = "input:not([type=checkbox]), textarea, select, dialog";
let afterG = false;

function focusRow(step: number): void {
  const rows = [...document.querySelectorAll("main tbody tr:has(a)")];
  const current = rows.findIndex((row) => row.contains(document.activeElement));
  rows[Math.max(0, current + step)]?.querySelector("a")?.focus();
}

/** What was typed stays, although a browser would clear a search field. */
function leaveField(event: KeyboardEvent): void {
  event.preventDefault();
  document.querySelector("main")?.focus({ preventScroll: true });
}

export function onKey(event: KeyboardEvent): void {
  const { key, target } = event;
  if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing || !(target instanceof Element)) return;
  if (target.closest(TAKES_KEYS)) {
    if (key === "Escape" && !target.closest("dialog")) leaveField(event);
    return;
  }
  const view = afterG && VIEWS.find(([, letter]) => letter === key);
  afterG = key === "g";
  const control = document.querySelector<HTMLElement>(`[aria-keyshortcuts="${CSS.escape(key)}"]`);

  if (view) go(toView(view[0]));
  else if (key === "j") focusRow(1);
  else if (key === "k") focusRow(-1);
  else if (key === "x") target.closest("tr")?.querySelector("input")?.click();
  else if (control instanceof HTMLInputElement) control.focus();
  else if (control) control.click();
  else return;
  event.preventDefault();
}
