import assert from "node:assert/strict";
import { test } from "node:test";
import { lowMemoryWarning, readMemoryLimit, shareOfMemory } from "../../../node/server/settings/memory-limit.ts";

const mebibyte = 1 << 20;
const found = (count: number) => ({ sizeBytes: count * mebibyte, isChosen: false });
const chosen = (count: number) => ({ ...found(count), isChosen: true });
const read = (text: string, containerBytes: number) => readMemoryLimit({ DEPOSITO_MEMORY_LIMIT: text }, containerBytes);

test("Memory limit: it is the lower of the setting and the container's limit", () => {
  assert.deepEqual(read("", 512 * mebibyte), found(512));
  assert.deepEqual(read("1GiB", 512 * mebibyte), chosen(512));
  assert.deepEqual(read("300MiB", 512 * mebibyte), chosen(300));
  assert.deepEqual(read("512Mi", 0), chosen(512));
  for (const none of [0, 2 ** 63, 2 ** 64]) {
    assert.equal(read("", none), undefined);
    assert.deepEqual(read("300MiB", none), chosen(300));
  }
});

test("Memory limit: a text that is no size, or that has lost its unit, is refused", () => {
  for (const text of ["much", "-1GiB", "0", "256"]) assert.throws(() => read(text, 0), { code: "config-invalid" });
});

test("Memory limit: several disks share what their supervisor leaves, and too small a share is reported", () => {
  assert.equal(shareOfMemory(undefined, 4), undefined);
  for (const limit of [found, chosen]) assert.deepEqual(shareOfMemory(limit(576), 2), limit(256));
  assert.equal(lowMemoryWarning(undefined), undefined);
  assert.equal(lowMemoryWarning(shareOfMemory(found(576), 2)), undefined);
  assert.match(lowMemoryWarning(shareOfMemory(found(576), 4)) ?? "", /has 128 MiB of memory, but may need 256 MiB/);
});
