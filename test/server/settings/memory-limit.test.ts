import assert from "node:assert/strict";
import { test } from "node:test";
import { lowMemoryWarning, readMemoryLimit, shareOfMemory } from "../../../node/server/settings/memory-limit.ts";

const mebibyte = 1 << 20;
const read = (text: string, containerBytes: number) => readMemoryLimit({ DEPOSITO_MEMORY_LIMIT: text }, containerBytes);

test("Memory limit: it is the lower of the setting and the container's limit", () => {
  assert.equal(read("", 512 * mebibyte), 512 * mebibyte);
  assert.equal(read("1GiB", 512 * mebibyte), 512 * mebibyte);
  assert.equal(read("300MiB", 512 * mebibyte), 300 * mebibyte);
  for (const none of [0, 2 ** 63, 2 ** 64]) {
    assert.equal(read("", none), undefined);
    assert.equal(read("300MiB", none), 300 * mebibyte);
  }
});

test("Memory limit: a text that is no size, or that has lost its unit, is refused", () => {
  for (const text of ["much", "-1GiB", "0", "256"]) assert.throws(() => read(text, 0), { code: "config-invalid" });
});

test("Memory limit: several disks share what their supervisor leaves, and too small a share is reported", () => {
  assert.equal(shareOfMemory(undefined, 4), undefined);
  assert.equal(lowMemoryWarning(undefined), undefined);
  assert.equal(lowMemoryWarning(shareOfMemory(576 * mebibyte, 2)), undefined);
  assert.match(lowMemoryWarning(shareOfMemory(576 * mebibyte, 4)) ?? "", /has 128 MiB of memory, but may need 256 MiB/);
});
