/** Lays out borderless text tables for CLI output, with numeric columns aligned to the right. */

import { escapeControls } from "./terminal-text.ts";

export type TableRow = readonly (string | number)[];

const borders =
  "top top-mid top-left top-right bottom bottom-mid bottom-left bottom-right left left-mid mid mid-mid right right-mid";

/** Returns the lines of the table. The last column may have any width. */
export async function tableLines(head: readonly string[], rows: readonly TableRow[]): Promise<readonly string[]> {
  const { default: Table } = await import("cli-table3");
  const none = Object.fromEntries(borders.split(" ").map((border) => [border, ""]));
  const table = new Table({
    head: [...head],
    chars: { ...none, middle: "  " },
    style: { "padding-left": 0, "padding-right": 0, head: [], border: [] },
    colAligns: head.map((_, column) => (rows.every((row) => isNumeric(row[column])) ? "right" : "left")),
  });
  for (const row of rows) table.push(row.map((cell) => escapeControls(String(cell), process.stdout)));
  // Remove the library's own colour codes, which `sanitize` would show as text.
  return table
    .toString()
    .replaceAll("\u001b[39m", "")
    .replaceAll(/(?<! ) +$/gm, "")
    .split("\n");
}

/** Whether a cell is a number, a size with its unit, or a dash for a missing value. */
function isNumeric(cell: string | number | undefined): boolean {
  return typeof cell === "number" || /^(-|[\d.,]+( ([KMGTP]i)?B)?)$/.test(cell ?? "");
}
