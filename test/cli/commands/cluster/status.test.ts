import assert from "node:assert/strict";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("status: prints a hint for unsafe files, and fails for them only with --check", async () => {
  const { api, run } = await startCliUser();
  const outcomes = async (files: object) => {
    api.service.statusScript = (status) => ({ ...status, risk: { ...status.risk, ...files } });
    const [plain, checked] = [await run(["status"]), await run(["status", "--check"])];
    return [plain.code, checked.code, plain.stderr] as const;
  };
  assert.deepEqual(await outcomes({}), [0, 0, ""]);
  for (const [files, code, hint] of [
    [{ short: 1, unreadable: 1, lost: 1 }, 8, /^hint: no node has the data.*\nhint: deposito status --files/],
    [{ short: 1, unreadable: 1 }, 6, /^hint: start the nodes.*\nhint: deposito status --files/],
    [{ short: 1 }, 6, /^hint: deposito status --files/],
  ] as const) {
    const [plain, checked, stderr] = await outcomes(files);
    assert.deepEqual([plain, checked], [0, code]);
    assert.match(stderr, hint);
  }
});
