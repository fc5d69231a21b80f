import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { chownToDirectoryOwner } from "../../../node/storage/system/directory-owner.ts";
import { temporaryDirectory } from "../support.ts";

const skip = process.getuid === undefined && "NOT RUN: this system has no user ids";

test("Directory owner: a missing directory is ignored, and a failed chown is only a warning", { skip }, async (t) => {
  t.mock.method(process as { getuid(): number }, "getuid", () => 0);
  const warn = t.mock.fn();
  const missing = await temporaryDirectory();

  await chownToDirectoryOwner(missing, { ...silentLogger, warn });
  assert.equal(warn.mock.callCount(), 0);

  await chownToDirectoryOwner(dirname(missing), { ...silentLogger, warn }, missing);
  assert.match(warn.mock.calls.at(-1)?.arguments[1], /may be owned by root/);
});
