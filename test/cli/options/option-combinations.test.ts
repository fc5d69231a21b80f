import assert from "node:assert/strict";
import { test } from "node:test";
import { runCommand } from "../../support/run-deposito.ts";

test("Command line: an option that would be ignored is refused", async () => {
  const refusals = {
    "revert a --to 1 --as-of 1h": "--to cannot be used with --as-of",
    "revert a/ --to 1": "--to is only for one file",
    "publish --index index.html": "--index is only for publishing a folder",
    "status --files --watch": "--watch cannot be used with --files",
    "status --interval 5": "--interval needs --watch",
    "login --label me": "--label is only for a new client",
    "client set id --enable --disable": "--disable cannot be used with --enable",
    "import d --verify": "--verify needs --dry-run",
    "import d --dry-run --remove-minio --import-skip user": "--import-skip cannot be used with --remove-minio",
    "import d --dry-run --accept-data-loss": "--accept-data-loss needs --remove-minio",
    "backup --config c --node n --out o --offline --ca ca.pem": "--ca cannot be used with --offline",
  };
  for (const [line, message] of Object.entries(refusals)) {
    const { code, stderr } = await runCommand(line.split(" "), { DEPOSITO_PROFILES: "none", DEPOSITO_ENDPOINTS: "" });
    assert.equal(code, 2, line);
    assert.ok(stderr.startsWith(`error: ${message}`), `${line}: ${stderr}`);
  }
});
