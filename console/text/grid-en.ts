/** English UI strings for the grid of files, the context menu, and drag to move. Part of `en.ts`. */

import { count } from "../format.ts";

export const gridEn = {
  grid: {
    showAs: { list: "Show as list", grid: "Show as grid" },
    sortBy: "Sort by",
    directions: { ascending: "ascending", descending: "descending" },
    actions: "Actions",
    open: "Open",
    items: (items: number) => `${count(items)} items`,
    switchLayout: "Switch between list and grid",
  },
};
