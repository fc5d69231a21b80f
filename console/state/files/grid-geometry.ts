/**
 * The arithmetic of the grid of files: how tiles fill a width, which of them are in view, and where a key moves the
 * cursor. The list is a grid of one column.
 */

/** All tiles have one size, so that the position of any tile is known without rendering it. */
export interface GridShape {
  readonly columns: number;
  readonly rowPx: number;
}

/** Indexes of entries. `end` is exclusive. */
export interface IndexRange {
  readonly start: number;
  readonly end: number;
}

/** Tiles stretch or shrink from this width to fill their row. */
export const tilePx = 160;
/** With fewer columns, the longest listing would exceed the height that browsers can scroll. */
const minColumns = 3;
/** The height of a tile without its picture: two lines for the name, one for the size, and padding. */
const captionPx = 68;

export function shapeOf(widthPx: number): GridShape {
  const columns = Math.max(Math.round(widthPx / tilePx), minColumns);
  return { columns, rowPx: Math.round((0.75 * widthPx) / columns) + captionPx };
}

/** Returns the whole rows that lie between two distances from the top of the grid. */
export function rangeBetween(
  { columns, rowPx }: GridShape,
  count: number,
  topPx: number,
  bottomPx: number,
): IndexRange {
  const rowCount = Math.ceil(count / columns);
  const clamp = (row: number) => Math.min(Math.max(row, 0), rowCount) * columns;
  return { start: clamp(Math.floor(topPx / rowPx)), end: clamp(Math.ceil(bottomPx / rowPx)) };
}

/** Returns the distance of a tile from the top of the grid. */
export function topOf({ columns, rowPx }: GridShape, index: number): number {
  return Math.floor(index / columns) * rowPx;
}

export interface Paging {
  readonly columns: number;
  readonly rowsPerPage: number;
}

/**
 * Returns the index that `key` moves the cursor to, or undefined if the key does not move it. `index` is -1 if there is
 * no cursor yet. Vertical moves keep the column, unless the last row is too short for it.
 */
export function indexAfterKey(key: string, index: number, count: number, paging: Paging): number | undefined {
  const { columns, rowsPerPage } = paging;
  const last = count - 1;
  const byRows = (rows: number) => {
    if (index === -1) return 0;
    const row = Math.min(Math.max(Math.floor(index / columns) + rows, 0), Math.floor(last / columns));
    return row * columns + (index % columns);
  };
  const targets: Readonly<Record<string, number>> = {
    ArrowDown: byRows(1),
    ArrowUp: byRows(-1),
    PageDown: byRows(rowsPerPage),
    PageUp: byRows(-rowsPerPage),
    Home: 0,
    End: last,
    ...(columns > 1 && { ArrowRight: index + 1, ArrowLeft: index - 1 }),
  };
  const target = targets[key];
  return target === undefined || count === 0 ? undefined : Math.min(Math.max(target, 0), last);
}
