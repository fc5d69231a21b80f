import assert from "node:assert/strict";
import { test } from "node:test";
import { fitMenu, MenuKeys } from "../../console/state/menu.ts";

const viewport = { width: 400, height: 600 };
const size = { width: 200, height: 100 };
const point = (x: number, y: number) => ({ left: x, right: x, top: y, bottom: y });
const labels = ["Download", "Rename", "Replicas", "Delete"];

test("Menu: it opens below and right of its anchor, and on the other side near an edge", () => {
  assert.deepEqual(fitMenu(point(50, 60), size, viewport), { left: 50, top: 60 });
  assert.deepEqual(fitMenu(point(300, 550), size, viewport), { left: 100, top: 450 });
  const button = { left: 340, right: 380, top: 50, bottom: 90 };
  assert.deepEqual(fitMenu(button, size, viewport), { left: 180, top: 90 });
});

test("Menu: it stays in the viewport if neither side has space", () => {
  assert.deepEqual(fitMenu(point(195, 300), { width: 300, height: 500 }, viewport), { left: 8, top: 8 });
  assert.deepEqual(fitMenu(point(400, 600), size, viewport), { left: 192, top: 492 });
});

test("Menu: the arrow keys wrap around, and other keys keep the focus", () => {
  const press = (key: string, current: number) => new MenuKeys().press(key, 0, labels, current);
  assert.deepEqual([press("ArrowDown", 0), press("ArrowDown", 3), press("ArrowDown", -1)], [1, 0, 0]);
  assert.deepEqual([press("ArrowUp", 2), press("ArrowUp", 0), press("ArrowUp", -1)], [1, 3, 3]);
  assert.deepEqual([press("Home", 2), press("End", 1), press("Shift", 2), press("x", 2)], [0, 3, 2, 2]);
});

test("Menu: letters typed quickly form a word, and a pause starts another", () => {
  const keys = new MenuKeys();
  assert.equal(keys.press("R", 0, labels, 0), 1);
  assert.equal(keys.press("e", 100, labels, 1), 1);
  assert.equal(keys.press("p", 200, labels, 1), 2);
  assert.equal(keys.press("d", 2000, labels, 2), 3);
});

test("Menu: a repeated letter steps through the items that begin with it", () => {
  const keys = new MenuKeys();
  assert.equal(keys.press("d", 0, labels, 0), 3);
  assert.equal(keys.press("d", 100, labels, 3), 0);
});
