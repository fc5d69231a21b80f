/** The toolbar's button that switches between the list and the grid. */

import { Icon } from "../../components/icon.tsx";
import { layout } from "../../state/files/layout.ts";
import { text } from "../../text/text.ts";

export function LayoutSwitch() {
  const other = layout.value === "list" ? "grid" : "list";
  const label = text.value.grid.showAs[other];
  return (
    <button
      type="button"
      class="button square"
      data-key="g"
      title={label}
      aria-label={label}
      onClick={() => {
        layout.value = other;
      }}
    >
      <Icon name={other} />
    </button>
  );
}
