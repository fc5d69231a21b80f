/** Tests the arithmetic of the console's grid: tile positions and cursor keys. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { indexAfterKey, rangeBetween, shapeOf, topOf } from "../../console/state/files/grid-geometry.ts";

test("Console: the range of a viewport holds exactly the tiles that touch it", () => {
  const count = 103;
  for (const shape of [288, 700, 1232].map(shapeOf))
    for (let topPx = -900; topPx < 7000; topPx += 37) {
      const { start, end } = rangeBetween(shape, count, topPx, topPx + 800);
      for (let index = 0; index < count; index++) {
        const touches = topOf(shape, index) < topPx + 800 && topOf(shape, index) + shape.rowPx > topPx;
        assert.equal(index >= start && index < end, touches, `tile ${index} at ${topPx}`);
      }
    }
});

test("Console: the longest listing fits the 17.8 million pixels that Firefox scrolls, at every width", () => {
  for (let widthPx = 240; widthPx < 1400; widthPx++)
    assert.ok(topOf(shapeOf(widthPx), 250_000) < 17_800_000, `${widthPx}`);
});

test("Console: cursor keys in a grid of ten tiles in four columns", () => {
  const after = (key: string, index: number) => indexAfterKey(key, index, 10, { columns: 4, rowsPerPage: 5 });
  assert.deepEqual([after("ArrowRight", 3), after("ArrowLeft", 4)], [4, 3], "wrap around rows");
  assert.deepEqual([after("ArrowLeft", 0), after("ArrowRight", 9)], [0, 9], "stop at the ends");
  assert.deepEqual([after("ArrowDown", 1), after("ArrowUp", 5)], [5, 1], "keep the column");
  assert.deepEqual([after("ArrowUp", 2), after("ArrowDown", 8)], [2, 8], "stay in the first and last row");
  assert.equal(after("ArrowDown", 7), 9, "reach a short last row");
  assert.deepEqual([after("PageDown", 1), after("PageUp", 9), after("Home", 6), after("End", 6)], [9, 1, 0, 9]);
  assert.deepEqual([after("ArrowDown", -1), after("ArrowRight", -1)], [0, 0], "start at the first tile");
  assert.equal(after("x", 1), undefined);
});

test("Console: a list leaves the left and right keys to the browser", () => {
  assert.equal(indexAfterKey("ArrowRight", 1, 10, { columns: 1, rowsPerPage: 5 }), undefined);
});
