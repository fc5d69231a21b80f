import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { hangTimeoutMs } from "../../support/cluster-options.ts";
import { bundled } from "../../support/node-bundle.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { isolation, whyNoMachines } from "./machines.ts";

const files = process.env["DEPOSITO_TEST_GROWTH_FILES"] ?? "300";

test("Growth: one machine grows to three by two pasted lines under writes, and then any file is read without it", {
  skip: whyNoMachines(),
}, async (t) => {
  const child = [join(import.meta.dirname, "growth-child.ts"), temporaryFolder(t), bundled("main"), files];

  // The child asserts each step, and fails with the servers' warnings.
  const { stdout } = await promisify(execFile)("unshare", [...isolation, process.execPath, ...child], {
    timeout: 3 * hangTimeoutMs,
    killSignal: "SIGKILL",
  });

  for (const line of stdout.trim().split("\n")) t.diagnostic(line);
});
