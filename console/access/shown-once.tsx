/** Credentials that the console cannot show again, each with a button that copies it. */

import { Fragment } from "preact";
import { CopyButton } from "../components/copy-button.tsx";

export function ShownOnce({ values }: { readonly values: readonly (readonly [label: string, value: string])[] }) {
  return (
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
  );
}
