/** The dialog for credentials that the console cannot show again. It stays until the user says that they are saved. */

import { type ComponentChildren, Fragment } from "preact";
import { Button } from "../components/button.tsx";
import { CopyButton } from "../components/copy-button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { text } from "../text/text.ts";

interface ShownOnceProps {
  readonly title: string;
  readonly detail: string;
  readonly values: readonly (readonly [label: string, value: string])[];
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

export function ShownOnce({ title, detail, values, onClose, children }: ShownOnceProps) {
  return (
    <Dialog title={title} onClose={undefined}>
      <p>{detail}</p>
      <dl class="shown-once">
        {values.map(([label, value]) => (
          <Fragment key={label}>
            <dt>{label}</dt>
            <dd>
              <code>{value}</code> <CopyButton value={value} label={label} />
            </dd>
          </Fragment>
        ))}
      </dl>
      {children}
      <div class="dialog-actions">
        <Button class="primary" onClick={onClose}>
          {text.value.access.secretSaved}
        </Button>
      </div>
    </Dialog>
  );
}
