/** The language and theme selectors, shown on the sign-in page and in the session menu. */

import { Select } from "../components/form-fields.tsx";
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
      <Select
        label={preferences.theme}
        options={themes.map((option) => [option, preferences.themes[option]])}
        value={theme.value}
        onChange={({ currentTarget: { value } }) => {
          theme.value = themes.find((option) => option === value) ?? "system";
        }}
      />
    </div>
  );
}
