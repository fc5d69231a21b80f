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

test("settings: encryption is turned on and off for the store, and rule remove keeps a folder's unless it is named", async () => {
  const { api, run } = await startCliUser();
  const operator = { DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`, DEPOSITO_ADMIN_TOKEN: adminToken };
  const change = async (...options: string[]) => (await runCommand(["settings", ...options], operator)).stdout;
  assert.match(await change("--encryption", "sse-s3"), /after 7 d.*\nall new files are encrypted \(sse-s3\)/);
  assert.match(await change("--idle-uploads", "1h"), /all new files are encrypted/);
  assert.match(await change("--encryption", "off"), /after 1 h.*\n.*only if a folder's rule/);

  await run(["rule", "set", "vault/", "--encryption", "sse-kms", "--versions", "7d"]);
  assert.match((await run(["rule", "remove", "vault/"])).stdout, /^vault\/[\s-]+sse-kms$/m);
  await run(["rule", "remove", "vault/", "encryption"]);
  assert.doesNotMatch((await run(["rule", "ls"])).stdout, /vault/);
});
