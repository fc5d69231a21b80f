/** One row of the settings panel: what applies, and the button that opens its form. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { ConfiguredBucket } from "../state/rules/folder-details.ts";

export interface Disclosure {
  readonly isOpen: boolean;
  readonly onToggle: (isOpen: boolean) => void;
}

export interface BucketRowProps extends Disclosure {
  /** Undefined if the folder is no bucket. The row is not shown then. */
  readonly bucket: ConfiguredBucket | undefined;
}

interface RowProps extends Disclosure {
  readonly title: string;
  readonly value: string;
  readonly notes: readonly ComponentChildren[];
  /** The `<li>` elements of a list below the value. */
  readonly entries?: readonly ComponentChildren[];
  /** Follows the form. */
  readonly footer?: ComponentChildren;
  /** The label of the button that opens the form. Undefined if the setting cannot be changed. */
  readonly action: string | undefined;
  /** Omitted if the form is a dialog of its own. */
  readonly children?: (close: () => void) => ComponentChildren;
}

export function Row({ title, value, notes, entries = [], footer, action, isOpen, onToggle, children }: RowProps) {
  const button = useRef<HTMLButtonElement>(null);
  // An entry's buttons disappear when one of them opens the form.
  useLayoutEffect(() => {
    if (isOpen && document.activeElement === document.body) button.current?.focus();
  }, [isOpen]);
  const close = () => {
    onToggle(false);
    button.current?.focus();
  };
  return (
    <section class="setting" aria-label={title}>
      <h3>{title}</h3>
      <p aria-live="polite">
        {value}
        <small>
          {notes.filter((note) => note !== undefined).flatMap((note, index) => (index === 0 ? [note] : [" · ", note]))}
        </small>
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
      {entries.length > 0 && <ul>{entries}</ul>}
      {isOpen && children && <div class="setting-form">{children(close)}</div>}
      {footer}
    </section>
  );
}
