/** Lays out borderless text tables for CLI output, with numeric columns aligned to the right. */

import { escapeControls } from "./terminal-text.ts";

export type TableRow = readonly (string | number)[];

/** Returns the lines of the table. The last column may have any width. */
export async function tableLines(head: readonly string[], rows: readonly TableRow[]): Promise<readonly string[]> {
  const { default: stringWidth } = await import("fast-string-width");
  const lines = [head, ...rows].map((row) => row.map((cell) => escapeControls(String(cell), process.stdout)));
  const columns = head.map((_, column) => {
    const cells = lines.map((line) => line[column] ?? "").map((text) => ({ text, width: stringWidth(text) }));
    const widest = cells.reduce((most, { width }) => Math.max(most, width), 1);
    const alignsRight = rows.every((row) => isNumeric(row[column]));
    return cells.map(({ text, width }) => {
      const padding = " ".repeat(widest - width);
      return alignsRight ? padding + text : text + padding;
    });
  });
  return lines.map((_, line) =>
    columns
      .map((cells) => cells[line])
      .join("  ")
      .replace(/(?<! ) +$/, ""),
  );
}

/** Whether a cell is a number, a size with its unit, or a dash for a missing value. */
function isNumeric(cell: string | number | undefined): boolean {
  return typeof cell === "number" || /^(-|[\d.,]+( ([KMGTP]i)?B)?)$/.test(cell ?? "");
}
