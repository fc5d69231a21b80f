/** The user's language and theme. They contain no secrets and are kept in localStorage, so they outlive the tab. */

import { computed, effect, signal } from "@preact/signals";

export const languages = ["en", "pt"] as const;
export type Language = (typeof languages)[number];
export const themes = ["system", "light", "dark"] as const;
export type Theme = (typeof themes)[number];

export const language = signal<Language>(loadPreference("language", languages) ?? preferredLanguage());
export const theme = signal<Theme>(loadPreference("theme", themes) ?? "system");
/** The locale for numbers and times: the browser's regional variant of the selected language, if it has one. */
export const locale = computed(
  () => navigator.languages.find((tag) => matchesLanguage(tag, language.value)) ?? language.value,
);

effect(() => {
  document.documentElement.lang = language.value;
  localStorage.setItem("deposito.language", language.value);
});
effect(() => {
  document.documentElement.dataset["theme"] = theme.value;
  localStorage.setItem("deposito.theme", theme.value);
});

function loadPreference<Choice extends string>(name: string, choices: readonly Choice[]): Choice | undefined {
  const stored = localStorage.getItem(`deposito.${name}`);
  return choices.find((choice) => choice === stored);
}

function preferredLanguage(): Language {
  const found = navigator.languages.flatMap((tag) => languages.filter((supported) => matchesLanguage(tag, supported)));
  return found[0] ?? "en";
}

function matchesLanguage(tag: string, supported: Language): boolean {
  return tag === supported || tag.startsWith(`${supported}-`);
}
