import assert from "node:assert/strict";
import { test } from "node:test";
import { AdaptiveIo } from "../../../cli/fs/adaptive-io.ts";

test("Local files: after a slow call, a growing share of calls goes to the thread pool until one is fast again", async () => {
  let nowMs = 0;
  const calls = new AdaptiveIo(() => nowMs);
  const modesOf = async (count: number, tookMs: number) => {
    let text = "";
    for (let at = 0; at < count; at++)
      text += await calls.run(
        () => {
          nowMs += tookMs;
          return "n";
        },
        async () => "a",
      );
    return text;
  };
  assert.equal(await modesOf(3, 0.01), "nnn");
  assert.equal(await modesOf(12, 5), "nanaaanaaaaa");
  assert.equal(await modesOf(6, 0.01), "aannnn");
});
