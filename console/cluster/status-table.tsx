/** The heading and the frame of a table on the Cluster page. */

import type { ComponentChildren } from "preact";
import { TableHead } from "../components/action-table.tsx";

interface Props {
  /** The id of the heading. */
  readonly id: string;
  readonly labels: { readonly title: string; readonly columns: Readonly<Record<string, string>> };
  readonly children: ComponentChildren;
}

export function StatusTable({ id, labels: { title, columns }, children }: Props) {
  return (
    <>
      <div class="section-head">
        <h2 id={id}>{title}</h2>
      </div>
      <table class="nodes" aria-labelledby={id}>
        <TableHead titles={Object.values(columns)} />
        <tbody>{children}</tbody>
      </table>
    </>
  );
}
