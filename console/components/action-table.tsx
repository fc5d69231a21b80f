/** A table with an extra, untitled last column for each row's action buttons. Used on the Access page. */

import type { ComponentChildren } from "preact";

export function ActionTable({
  label,
  titles,
  children,
}: {
  readonly label: string;
  readonly titles: readonly string[];
  readonly children: ComponentChildren;
}) {
  return (
    <table class="nodes" aria-label={label}>
      <thead>
        <tr>
          {titles.map((title) => (
            <th key={title} scope="col">
              {title}
            </th>
          ))}
          <td />
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}
