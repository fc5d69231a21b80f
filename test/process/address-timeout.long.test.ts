import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { addressTimeoutMs } from "../../node/base/outbound/address-timeout.ts";

const main = fileURLToPath(new URL("../../node/main.ts", import.meta.url));
const report = `data:text/javascript,import net from "node:net";
  process.on("exit", () => console.log(net.getDefaultAutoSelectFamilyAttemptTimeout()));`;

test("Connections: the executable raises the wait for each address, and keeps a longer one", async () => {
  for (const [flags, expectedMs] of [
    [[], addressTimeoutMs],
    [["--network-family-autoselection-attempt-timeout=4000"], 4000],
  ] as const) {
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, "--import", report, main, "--version"]);
    assert.equal(Number(stdout.trim().split("\n").at(-1)), expectedMs);
  }
});
