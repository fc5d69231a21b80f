/** Scrolls through the console's list or grid, and checks each frame for gaps. */

import type { Page } from "playwright-core";

export interface Scrolled {
  /** The scroll positions at which a part of the viewport had no row or tile. */
  readonly gaps: readonly number[];
  readonly framesMs: readonly number[];
}

/**
 * With `pxPerFrame`, a frame is checked after the page has reacted to the step. With `pxPerSecond`, it is checked before,
 * because a wheel or a finger does not wait for a slow page.
 */
type Pace = { readonly pxPerFrame: number } | { readonly pxPerSecond: number };

/** Scrolls down until the end, or until `distancePx` is covered. */
export async function scrollThrough(page: Page, pace: Pace, distancePx = Number.MAX_SAFE_INTEGER): Promise<Scrolled> {
  return await page.evaluate(
    async ({ speed, distance }) => {
      const isCovered = () => {
        const all = document.querySelector("[role=grid]")?.closest(".file-rows, .file-grid")?.getBoundingClientRect();
        const items = document.querySelectorAll("[role=grid] [data-index]");
        const [first, last] = [items[0], items[items.length - 1]].map((item) => item?.getBoundingClientRect());
        return (
          all !== undefined &&
          (first?.top ?? innerHeight) <= Math.max(all.top, 0) + 40 && // the list's heading
          (last?.bottom ?? 0) >= Math.min(all.bottom, innerHeight) - 1
        );
      };
      const [gaps, framesMs]: [number[], number[]] = [[], []];
      const end = scrollY + distance;
      while (scrollY < end && scrollY + innerHeight < document.documentElement.scrollHeight - 1) {
        const startMs = performance.now();
        scrollBy(0, "pxPerFrame" in speed ? speed.pxPerFrame : (speed.pxPerSecond * (framesMs.at(-1) ?? 16)) / 1000);
        if ("pxPerSecond" in speed && !isCovered()) gaps.push(scrollY);
        await new Promise((resolve) => requestAnimationFrame(resolve));
        if ("pxPerFrame" in speed && !isCovered()) gaps.push(scrollY);
        framesMs.push(performance.now() - startMs);
      }
      return { gaps, framesMs };
    },
    { speed: pace, distance: distancePx },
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
      return inView.length > 0 && inView.every((tile) => tile.querySelector("canvas") !== null);
    },
    undefined,
    { polling: 50 },
  );
}
