/** Portuguese UI strings for the grid of files, the context menu, and drag to move. Part of `pt.ts`. */

import { count } from "../format.ts";
import type { gridEn } from "./grid-en.ts";

export const gridPt: typeof gridEn = {
  grid: {
    showAs: { list: "Mostrar em lista", grid: "Mostrar em grade" },
    sortBy: "Ordenar por",
    directions: { ascending: "crescente", descending: "decrescente" },
    actions: "Ações",
    open: "Abrir",
    items: (items) => `${count(items)} itens`,
    switchLayout: "Alternar entre lista e grade",
  },
};
