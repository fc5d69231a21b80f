import assert from "node:assert/strict";
import { test } from "node:test";
import { statusSizeText, usedText } from "../../../client/display/sizes.ts";
import { approximateBytes } from "../../../node/base/approximate-bytes.ts";

test("Sizes: a size that was rounded for a client is shown as a bound or an estimate", () => {
  const shown = (bytes: number) => statusSizeText(approximateBytes(bytes), { sizesRounded: true }, "en");
  assert.deepEqual([4711, 1_999_999, 9_999_999, 123_456_789, 1.39e9].map(shown), [
    "< 1 MiB",
    "< 2 MiB",
    "< 10 MiB",
    "~110 MiB",
    "~1.2 GiB",
  ]);
  assert.equal(statusSizeText(4711, { sizesRounded: false }, "en"), "4.6 KiB");
});

test("Sizes: the bound for several nodes allows for what rounding took from each, and empty nodes use nothing", () => {
  const node = (bytes: number, present: number) => ({ bytes: approximateBytes(bytes), replicas: { present } });
  const rounded = { sizesRounded: true };
  assert.equal(usedText([node(900_000, 1), node(1_900_000, 2), node(0, 0)], rounded, "en"), "< 3 MiB");
  assert.equal(usedText([node(0, 0)], rounded, "en"), "0 B");
});
