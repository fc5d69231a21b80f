/** The language and theme selectors, shown on the sign-in page and in the session menu. */

import { language, languages, theme, themes } from "../state/preferences.ts";
import { en } from "../text/en.ts";
import { pt } from "../text/pt.ts";
import { text } from "../text/text.ts";

const names = { en: en.name, pt: pt.name };

export function Preferences() {
  const { preferences } = text.value;
  return (
    <div class="preferences">
      <label>
        <span>{preferences.language}</span>
        <select
          value={language.value}
          onChange={({ currentTarget: { value } }) => {
            language.value = languages.find((option) => option === value) ?? "en";
          }}
        >
          {languages.map((option) => (
            <option key={option} value={option} lang={option}>
              {names[option]}
            </option>
          ))}
        </select>
      </label>
      <label>
        <span>{preferences.theme}</span>
        <select
          value={theme.value}
          onChange={({ currentTarget: { value } }) => {
            theme.value = themes.find((option) => option === value) ?? "system";
          }}
        >
          {themes.map((option) => (
            <option key={option} value={option}>
              {preferences.themes[option]}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}
