/** The search field of a toolbar or a list. The `/` key focuses it. In a narrow toolbar it is an icon until it is used. */

import { Icon } from "./icon.tsx";

interface SearchFieldProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
}

export function SearchField({ label, value, onInput }: SearchFieldProps) {
  return (
    <span class="search">
      <input
        type="search"
        data-key="/"
        aria-label={label}
        placeholder={label}
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
        onKeyDown={(event) => {
          const { key, currentTarget } = event;
          // Enter would submit the form of a dialog.
          if (key === "Enter" && currentTarget.form !== null) event.preventDefault();
          // The first Escape clears the field. The second leaves it, so that the page's shortcuts apply again.
          if (key === "Escape" && currentTarget.value === "") currentTarget.closest("main")?.focus();
        }}
      />
      <Icon name="search" />
    </span>
  );
}
