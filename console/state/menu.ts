/** The logic of a menu that needs no page: where it opens, and which item a key moves the focus to. */

/** The rectangle that a menu opens beside, in viewport pixels. A point has no width or height. */
export interface MenuAnchor {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

interface Size {
  readonly width: number;
  readonly height: number;
}

const marginPx = 8;
/** Letters typed within this time of each other form one word. */
const typeAheadMs = 700;

/** Places a menu below its anchor and to the right, or on the other side where the viewport has no space. */
export function fitMenu(anchor: MenuAnchor, menu: Size, viewport: Size): { left: number; top: number } {
  const fit = (preferred: number, otherwise: number, max: number) =>
    Math.max(marginPx, Math.min(max, preferred <= max ? preferred : otherwise));
  return {
    left: fit(anchor.left, anchor.right - menu.width, viewport.width - menu.width - marginPx),
    top: fit(anchor.bottom, anchor.top - menu.height, viewport.height - menu.height - marginPx),
  };
}

/** Handles the arrow keys, Home, End and type-ahead for one open menu. */
export class MenuKeys {
  #typed = "";
  #typedAtMs = 0;

  /** Returns the index of the item to focus. `current` is -1 if none has the focus. */
  press(key: string, timeMs: number, labels: readonly string[], current: number): number {
    if (key.length === 1) return this.#type(key.toLowerCase(), timeMs, labels, current);
    this.#typed = "";
    const last = labels.length - 1;
    if (key === "ArrowDown") return current === last ? 0 : current + 1;
    if (key === "ArrowUp") return current <= 0 ? last : current - 1;
    if (key === "Home") return 0;
    return key === "End" ? last : current;
  }

  #type(letter: string, timeMs: number, labels: readonly string[], current: number): number {
    // The same letter again steps through the items that begin with it.
    const continues = timeMs - this.#typedAtMs < typeAheadMs && this.#typed !== "" && this.#typed !== letter;
    this.#typed = continues ? this.#typed + letter : letter;
    this.#typedAtMs = timeMs;
    const matches = labels.flatMap((label, index) => (label.toLowerCase().startsWith(this.#typed) ? [index] : []));
    return matches.find((index) => index >= (continues ? current : current + 1)) ?? matches[0] ?? current;
  }
}
