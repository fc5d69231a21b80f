import { observeWindowOffset, observeWindowRect, Virtualizer, windowScroll } from "@tanstack/virtual-core";
import type { RefObject } from "preact";
import { useCallback, useLayoutEffect, useReducer, useRef, useState } from "preact/hooks";
import type { Entry } from "../../state/files/entries.ts";

/** The height of a row with one line; the others are measured. */
const defaultRowPx = 36;
/** So many rows are there before and after those that are seen. */
const overscanRows = 15;
/** Shorter lists are there as a whole, so that the browser's own search finds every name. */
const minVirtualizedRows = 500;

/**
 * Keeps only the rows near the window in the page, however long the list is. `container` is an element around the table: its padding stands for the
 * other rows.
 */
export function useVirtualRows(rows: readonly Entry[], container: RefObject<HTMLElement | null>) {
  const [, render] = useReducer((count: number) => count + 1, 0);
  const [topPx, setTopPx] = useState(0);
  // Another function would have all rows measured anew.
  const getItemKey = useCallback((index: number) => rows[index]?.name ?? index, [rows]);
  const options = {
    count: rows.length,
    getItemKey,
    estimateSize: () => defaultRowPx,
    overscan: rows.length < minVirtualizedRows ? minVirtualizedRows : overscanRows,
    scrollMargin: topPx,
    getScrollElement: () => window,
    observeElementRect: observeWindowRect,
    observeElementOffset: observeWindowOffset,
    scrollToFn: windowScroll,
    initialRect: { width: innerWidth, height: innerHeight },
    onChange: () => render(undefined),
  };
  const [virtualizer] = useState(() => new Virtualizer<Window, HTMLElement>(options));
  virtualizer.setOptions(options);
  useLayoutEffect(() => virtualizer._didMount(), []);
  useLayoutEffect(() => virtualizer._willUpdate());
  // Not at each render: that would lay the page out twice. The spare rows cover what changes above the list meanwhile.
  useLayoutEffect(() => {
    const head = container.current?.querySelector("thead");
    if (container.current && head)
      setTopPx(container.current.getBoundingClientRect().top + scrollY + head.offsetHeight);
  }, [rows, innerWidth]);
  useScrollAnchor(rows, virtualizer);
  const virtualRows = virtualizer.getVirtualItems();
  const [first, last] = [virtualRows[0], virtualRows.at(-1)];
  return {
    virtualRows,
    beforePx: first === undefined ? 0 : first.start - topPx,
    afterPx: last === undefined ? 0 : virtualizer.getTotalSize() - (last.end - topPx),
    measure: virtualizer.measureElement,
    scrolling: {
      scrollToRow: (index: number) => virtualizer.scrollToIndex(index),
      rowsPerPage: () => Math.max(Math.floor(innerHeight / defaultRowPx) - 3, 1),
    },
  };
}

/** Rows that come in before those that are seen do not move these. */
function useScrollAnchor(rows: readonly Entry[], virtualizer: Virtualizer<Window, HTMLElement>): void {
  const anchor = useRef<{ readonly rows: readonly Entry[]; readonly name: string | undefined; readonly px: number }>(
    undefined,
  );
  const pxOf = (index: number) => virtualizer.getOffsetForIndex(index, "start")?.[0] ?? 0;
  useLayoutEffect(() => {
    const previous = anchor.current;
    // At its beginning a list stays there.
    if (previous !== undefined && previous.rows !== rows && scrollY > virtualizer.options.scrollMargin) {
      const index = rows.findIndex(({ name }) => name === previous.name);
      if (index !== -1) scrollBy(0, pxOf(index) - previous.px);
    }
    const first = virtualizer.calculateRange()?.startIndex ?? 0;
    anchor.current = { rows, name: rows[first]?.name, px: pxOf(first) };
  });
}
