import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";

/** Makes 100 calls at once, and prints how long each stalled call would wait. */
const program = `
  const stalls = [];
  globalThis.setTimeout = (done, ms) => { stalls.push(ms); done(); };
  await import(${JSON.stringify(new URL("stalling-disk.ts", import.meta.url).href)});
  const { default: fs } = await import("node:fs");
  await Promise.all(Array.from({ length: 100 }, () => new Promise((done) => fs.stat(".", done))));
  console.log(stalls.sort().join());
`;

function stallsOf(seed: number): string {
  const env = { ...process.env, DEPOSITO_TEST_SEED: `${seed}` };
  return execFileSync(process.execPath, ["--input-type=module", "--eval", program], { env, encoding: "utf8" });
}

test("Stalling disk: the same seed gives the same stalls, and another seed gives others", () => {
  const stalls = stallsOf(7);
  assert.equal(stallsOf(7), stalls);
  assert.notEqual(stallsOf(8), stalls);
});
