/** Virtual scrolling for the grid: only the tiles near the viewport are rendered, however many there are. */

import type { RefObject } from "preact";
import { useLayoutEffect, useReducer, useRef } from "preact/hooks";
import type { Entry } from "../../state/files/entries.ts";
import { type GridShape, type IndexRange, rangeBetween, shapeOf, topOf } from "../../state/files/grid-geometry.ts";
import { cursor } from "../../state/files/selection.ts";
import type { Scrolling } from "../list/keyboard.ts";

/** What one render shows. */
export interface GridView {
  readonly entries: readonly Entry[];
  readonly shape: GridShape;
  /** False in the first render, which does not know the width of the grid. */
  readonly isMeasured: boolean;
  readonly visible: IndexRange;
  /** The browser scrolls ahead of the page's scripts, so this adds one viewport above and one below. */
  readonly rendered: IndexRange;
  /** How far the page must scroll for the tiles to stay in place. */
  readonly shiftPx: number;
}

/** Returns the tiles to render in `container`, which must have the height of all rows. */
export function useVirtualTiles(
  entries: readonly Entry[],
  container: RefObject<HTMLElement | null>,
): { readonly view: GridView; readonly scrolling: Scrolling } {
  const [, render] = useReducer((count: number) => count + 1, 0);
  const shown = useRef(viewOf(entries, null, undefined));
  const view = viewOf(entries, container.current, shown.current);
  // Read before the render, which may shorten the page and so move it.
  const targetPx = scrollY + view.shiftPx;
  const renderIfStale = () => {
    const current = viewOf(shown.current.entries, container.current, shown.current);
    if (keyOf(current) !== keyOf(shown.current)) render(undefined);
  };
  const wantedIndex = useRef<number>(undefined);
  const scrollToWanted = () => {
    const [index, { shape, rendered, isMeasured }] = [wantedIndex.current, shown.current];
    if (index === undefined || !isMeasured) return;
    wantedIndex.current = undefined;
    // A rendered tile scrolls into view when it gets the focus.
    if (index >= rendered.start && index < rendered.end) return;
    const topPx = (container.current?.getBoundingClientRect().top ?? 0) + topOf(shape, index);
    scrollBy(0, topPx - (innerHeight - shape.rowPx) / 2);
  };
  useLayoutEffect(() => {
    shown.current = view;
    if (view.shiftPx !== 0) scrollTo(0, targetPx);
    scrollToWanted();
    renderIfStale();
  });
  useLayoutEffect(() => {
    const listening = new AbortController();
    for (const type of ["scroll", "resize"]) addEventListener(type, renderIfStale, { signal: listening.signal });
    // The details panel narrows the grid. A render changes its height, which must not happen inside the callback.
    const observer = new ResizeObserver(() => requestAnimationFrame(renderIfStale));
    if (container.current !== null) observer.observe(container.current);
    return () => {
      listening.abort();
      observer.disconnect();
    };
  }, []);
  const scrolling: Scrolling = {
    paging: () => {
      const { columns, rowPx } = shown.current.shape;
      return { columns, rowsPerPage: Math.max(Math.floor(innerHeight / rowPx) - 1, 1) };
    },
    scrollToEntry: (index) => {
      wantedIndex.current = index;
      scrollToWanted();
    },
  };
  return { view, scrolling };
}

function viewOf(entries: readonly Entry[], container: HTMLElement | null, previous: GridView | undefined): GridView {
  const { top = 2 * innerHeight, width = 0 } = container?.getBoundingClientRect() ?? {};
  const shape = shapeOf(width);
  const shiftPx = previous === undefined ? 0 : shiftBetween(previous, entries, shape);
  const within = (marginPx: number) =>
    rangeBetween(shape, entries.length, shiftPx - top - marginPx, shiftPx - top + innerHeight + marginPx);
  return { entries, shape, isMeasured: container !== null, shiftPx, visible: within(0), rendered: within(innerHeight) };
}

function keyOf({ shape, visible, rendered }: GridView): string {
  return [shape.columns, shape.rowPx, visible.start, visible.end, rendered.start, rendered.end].join();
}

/** Returns how far the cursor's tile moves, or else the first visible one, when the entries or the columns change. */
function shiftBetween(previous: GridView, entries: readonly Entry[], shape: GridShape): number {
  const { start, end } = previous.visible;
  const cursorOffset = previous.entries.slice(start, end).findIndex(({ name }) => name === cursor.peek());
  const before = start + Math.max(cursorOffset, 0);
  if (previous.entries === entries) return topOf(shape, before) - topOf(previous.shape, before);
  // A grid that is scrolled to the top stays at the top when files arrive.
  const after = scrollY === 0 ? -1 : entries.findIndex(({ name }) => name === previous.entries[before]?.name);
  return after === -1 ? 0 : topOf(shape, after) - topOf(previous.shape, before);
}
