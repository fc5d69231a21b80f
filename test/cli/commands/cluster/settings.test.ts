import assert from "node:assert/strict";
import { test } from "node:test";
import { adminToken } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("settings: an operator changes the period for idle uploads, and status names it beside their count", async () => {
  const { api, run } = await startCliUser();
  const operator = { DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`, DEPOSITO_ADMIN_TOKEN: adminToken };
  assert.match((await run(["settings"])).stdout, /aborted after 7 d without a part/);
  assert.notEqual((await run(["settings", "--idle-uploads", "1h"])).code, 0);
  assert.match((await runCommand(["settings", "--idle-uploads", "12h"], operator)).stdout, /after 12 h/);
  await runCommand(["settings", "--idle-uploads", "0"], operator);
  assert.doesNotMatch((await run(["status"])).stdout, /multipart/);
  api.service.statusScript = (status) => ({ ...status, uploads: { uploads: 2, parts: 3, bytes: 5e6 } });
  assert.match(
    (await run(["status"])).stdout,
    /^2 unfinished multipart uploads \(.*B\); idle .* are kept.*--idle-uploads/m,
  );
});
