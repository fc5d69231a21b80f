/** Tables with a row of column titles. */

import type { ComponentChildren } from "preact";

interface TableHeadProps {
  readonly titles: readonly string[];
  /** Adds an untitled last column for each row's action buttons. */
  readonly hasActions?: boolean;
}

export function TableHead({ titles, hasActions }: TableHeadProps) {
  return (
    <thead>
      <tr>
        {titles.map((title) => (
          <th key={title} scope="col">
            {title}
          </th>
        ))}
        {hasActions && <td />}
      </tr>
    </thead>
  );
}

interface ActionTableProps extends Pick<TableHeadProps, "titles"> {
  readonly label: string;
  readonly children: ComponentChildren;
}

export function ActionTable({ label, titles, children }: ActionTableProps) {
  return (
    <table class="nodes" aria-label={label}>
      <TableHead titles={titles} hasActions />
      <tbody>{children}</tbody>
    </table>
  );
}
