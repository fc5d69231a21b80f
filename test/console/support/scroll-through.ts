/** Scrolls through the console's list or grid, and checks each frame for gaps. */

import type { Page } from "playwright-core";

export interface Scrolled {
  /** The scroll positions at which a part of the viewport had no row or tile. */
  readonly gaps: readonly number[];
  readonly framesMs: readonly number[];
}

/** Scrolls down by `stepPx` in each frame, until the end or until `distancePx` is covered. */
export async function scrollThrough(
  page: Page,
  stepPx: number,
  distancePx = Number.MAX_SAFE_INTEGER,
): Promise<Scrolled> {
  return await page.evaluate(
    async ({ step, distance }) => {
      const [gaps, framesMs]: [number[], number[]] = [[], []];
      const end = scrollY + distance;
      while (scrollY < end && scrollY + innerHeight < document.documentElement.scrollHeight - 1) {
        const startMs = performance.now();
        scrollBy(0, step);
        await new Promise((resolve) => requestAnimationFrame(resolve));
        framesMs.push(performance.now() - startMs);
        const all = document.querySelector("[role=grid]")?.closest(".file-rows, .file-grid")?.getBoundingClientRect();
        const items = document.querySelectorAll("[role=grid] [data-index]");
        const [first, last] = [items[0], items[items.length - 1]].map((item) => item?.getBoundingClientRect());
        const isCovered =
          all !== undefined &&
          (first?.top ?? innerHeight) <= Math.max(all.top, 0) + 40 && // the list's heading
          (last?.bottom ?? 0) >= Math.min(all.bottom, innerHeight) - 1;
        if (!isCovered) gaps.push(scrollY);
      }
      return { gaps, framesMs };
    },
    { step: stepPx, distance: distancePx },
  );
}

/** Resolves when every tile in the viewport shows a thumbnail. */
export async function waitForThumbnails(page: Page): Promise<void> {
  await page.waitForFunction(
    () => {
      const inView = [...document.querySelectorAll(".file-grid .entry")].filter((tile) => {
        const { top, bottom } = tile.getBoundingClientRect();
        return bottom > 0 && top < innerHeight;
      });
      return inView.length > 0 && inView.every((tile) => (tile.querySelector("img")?.naturalWidth ?? 0) > 0);
    },
    undefined,
    { polling: 50 },
  );
}
