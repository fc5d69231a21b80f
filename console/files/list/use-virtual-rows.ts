/** Virtual scrolling for the file list: only the rows near the viewport are rendered, however long the list is. */

import { observeWindowOffset, observeWindowRect, type Range, Virtualizer, windowScroll } from "@tanstack/virtual-core";
import type { RefObject } from "preact";
import { useCallback, useLayoutEffect, useReducer, useRef, useState } from "preact/hooks";
import type { Entry } from "../../state/files/entries.ts";

/** The estimated height of a single-line row. Taller rows are measured. */
const defaultRowPx = 36;
/** The extra rows rendered outside the viewport: ahead in the direction of scrolling, and behind. */
const overscanRows = { ahead: 15, behind: 4 };
/** Shorter lists are rendered in full, so that the browser's find-in-page sees every name. */
const minVirtualizedRows = 500;

/**
 * Returns the rows to render. `container` wraps the table; its padding takes the space of the rows that are not
 * rendered.
 */
export function useVirtualRows(rows: readonly Entry[], container: RefObject<HTMLElement | null>) {
  const [, render] = useReducer((count: number) => count + 1, 0);
  const [topPx, setTopPx] = useState(0);
  // Memoized, because a new function would make the virtualizer measure all rows again.
  const getItemKey = useCallback((index: number) => rows[index]?.name ?? index, [rows]);
  const rangeExtractor = useRangeExtractor();
  const options = {
    count: rows.length,
    getItemKey,
    estimateSize: () => defaultRowPx,
    rangeExtractor,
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
  // Measuring on every render would force a second layout. The extra rows absorb small shifts above the list.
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
      scrollToEntry: (index: number) => virtualizer.scrollToIndex(index),
      paging: () => ({ columns: 1, rowsPerPage: Math.max(Math.floor(innerHeight / defaultRowPx) - 3, 1) }),
    },
  };
}

/** Returns a function that chooses the indexes to render, given the visible ones. */
function useRangeExtractor(): (visible: Range) => number[] {
  const last = useRef({ startIndex: 0, isUp: false });
  return useCallback(({ startIndex, endIndex, count }: Range) => {
    if (count < minVirtualizedRows) return Array.from({ length: count }, (_, index) => index);
    if (startIndex !== last.current.startIndex)
      last.current = { startIndex, isUp: startIndex < last.current.startIndex };
    const { ahead, behind } = overscanRows;
    const [above, below] = last.current.isUp ? [ahead, behind] : [behind, ahead];
    const [start, end] = [Math.max(startIndex - above, 0), Math.min(endIndex + 1 + below, count)];
    return Array.from({ length: end - start }, (_, offset) => start + offset);
  }, []);
}

/** Keeps the visible rows in place when rows are inserted above them. */
function useScrollAnchor(rows: readonly Entry[], virtualizer: Virtualizer<Window, HTMLElement>): void {
  const anchor = useRef<{ readonly rows: readonly Entry[]; readonly name: string | undefined; readonly px: number }>(
    undefined,
  );
  const pxOf = (index: number) => virtualizer.getOffsetForIndex(index, "start")?.[0] ?? 0;
  useLayoutEffect(() => {
    const previous = anchor.current;
    // A list that is scrolled to the top stays at the top.
    if (previous !== undefined && previous.rows !== rows && scrollY > virtualizer.options.scrollMargin) {
      const index = rows.findIndex(({ name }) => name === previous.name);
      if (index !== -1) scrollBy(0, pxOf(index) - previous.px);
    }
    const first = virtualizer.calculateRange()?.startIndex ?? 0;
    anchor.current = { rows, name: rows[first]?.name, px: pxOf(first) };
  });
}
