/** One row of the settings panel: what applies, and the button that opens its form. */

import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";

export interface Disclosure {
  readonly isOpen: boolean;
  readonly onToggle: (isOpen: boolean) => void;
}

interface RowProps extends Disclosure {
  readonly title: string;
  readonly value: string;
  readonly notes: readonly (string | undefined)[];
  /** The label of the button that opens the form. Undefined if the setting cannot be changed. */
  readonly action: string | undefined;
  readonly children: (close: () => void) => ComponentChildren;
}

export function Row({ title, value, notes, action, isOpen, onToggle, children }: RowProps) {
  const button = useRef<HTMLButtonElement>(null);
  const close = () => {
    onToggle(false);
    button.current?.focus();
  };
  return (
    <section class="setting" aria-label={title}>
      <h3>{title}</h3>
      <p aria-live="polite">
        {value}
        <small>{notes.filter((note) => note !== undefined).join(" · ")}</small>
      </p>
      {action !== undefined && (
        <button
          ref={button}
          type="button"
          class="button quiet"
          aria-label={`${action}: ${title}`}
          aria-expanded={isOpen}
          onClick={() => onToggle(!isOpen)}
        >
          {action}
        </button>
      )}
      {isOpen && <div class="setting-form">{children(close)}</div>}
    </section>
  );
}
