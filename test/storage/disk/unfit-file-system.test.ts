import assert from "node:assert/strict";
import { test } from "node:test";
import { readFailure, unreadableAtStartMessage } from "../../../node/storage/disk/disk-errors.ts";
import { FailStop } from "../../../node/storage/disk/fail-stop.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import { lockDirectory } from "../../../node/storage/disk/lock-directory.ts";
import { simulatedLocation } from "../test-disks.ts";

const refusalFor = (cause: Error) => new FailStop().fail(unreadableAtStartMessage("/data/log-1"), cause).message;

test("Unfit file system: a table that cannot be mapped is blamed on memory mapping, and a lost device is not", () => {
  const cause = new Error("IO error: /data/log-1/000005.ldb: No such device");
  assert.match(refusalFor(cause), /^the file system of \/data\/log-1 does not support memory mapping/);
  assert.match(readFailure("the catalog", cause, "catalog-damaged").message, /memory mapping/);
  assert.match(refusalFor(new Error(`${cause.message} or address`)), /its disk is mounted/);
});

test("Unfit file system: a lock that is not supported is blamed on the file system", async () => {
  const { disk, path } = simulatedLocation();
  for (const reason of ["No locks available", "Function not implemented", "Operation not supported"]) {
    disk.lock = () => Promise.reject(new Error(`IO error: lock /data/lock/LOCK: ${reason}`));
    await assert.rejects(lockDirectory(disk, layoutOf(path)), {
      code: "storage-failed",
      message: /^the file system of \/data\/lock does not provide file locks/,
    });
  }
});
