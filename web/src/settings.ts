// Language and theme. They default to the browser's, and the user's choice is remembered.
import { computed, effect, signal } from "@preact/signals";

function choice<T extends string>(name: string, values: readonly T[]) {
  const chosen = signal<T | undefined>(undefined);
  try {
    chosen.value = values.find((value) => value === localStorage.getItem(name));
    effect(() => {
      if (chosen.value) localStorage.setItem(name, chosen.value);
    });
  } catch {
    // The browser allows no storage: the choice lasts for this visit.
  }
  return chosen;
}

function media(query: string) {
  const list = matchMedia(query);
  const matches = signal(list.matches);
  list.addEventListener("change", () => {
    matches.value = list.matches;
  });
  return matches;
}

export const LANGUAGES = ["en", "de", "zh"] as const;
const spoken = navigator.languages.flatMap((tag) => LANGUAGES.filter((known) => tag.startsWith(known)));
export const chosenLanguage = choice("baton.language", LANGUAGES);
export const language = computed(() => chosenLanguage.value ?? spoken[0] ?? "en");

const prefersDark = media("(prefers-color-scheme: dark)");
export const chosenTheme = choice("baton.theme", ["light", "dark"]);
export const theme = computed(() => chosenTheme.value ?? (prefersDark.value ? "dark" : "light"));

export const reducedMotion = media("(prefers-reduced-motion: reduce)");

effect(() => {
  document.documentElement.lang = language.value;
  document.documentElement.dataset.theme = theme.value;
});
