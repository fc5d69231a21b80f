import assert from "node:assert/strict";
import fs, { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { createLogger } from "../../../node/base/telemetry/logger.ts";
import { ManualClock } from "../../support/manual-clock.ts";

test("Logger: a missing or empty level defaults to info", () => {
  for (const level of [undefined, ""]) assert.equal(createLogger({}, level).level, "info");
  assert.equal(createLogger({}, "DEBUG").level, "debug");
});

test("Logger: an unknown level is a configuration error", () => {
  const isClear = (error: unknown) =>
    hasCode(error, "config-invalid") && /DEPOSITO_LOG_LEVEL.*info/.test(error.message);
  assert.throws(() => createLogger({}, "verbose"), isClear);
});

test("Logger: a burst of identical messages is logged a few times and then counted, but errors are always logged", () => {
  const folder = mkdtempSync(join(tmpdir(), "deposito-logger-"));
  const file = openSync(join(folder, "log"), "w+");
  const clock = new ManualClock();
  try {
    const logger = createLogger({}, undefined, file, clock);
    for (let time = 0; time < 600; time++) {
      logger.warn({ err: new Error("gone") }, "broken off");
      if (time < 20) logger.error("failed");
    }
    logger.info("something else");
    clock.advance(1000);
    logger.warn("broken off");
    const lines = readFileSync(join(folder, "log"), "utf8").trim().split("\n");
    const logged = lines.map((line) => JSON.parse(line) as { readonly msg: string; readonly more?: number });
    const count = (message: string) => logged.filter(({ msg }) => msg === message).length;
    assert.deepEqual(["broken off", "failed", "something else"].map(count), [12, 20, 1]);
    assert.deepEqual(
      logged.flatMap(({ more }) => more ?? []),
      [590],
    );
  } finally {
    closeSync(file);
    rmSync(folder, { recursive: true });
  }
});

test("Logger: a full disk drops lines without crashing, and logging resumes once there is space", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "deposito-logger-"));
  const file = openSync(join(folder, "log"), "w+");
  try {
    const logger = createLogger({}, undefined, file);
    const write = t.mock.method(fs, "writeSync", () => {
      throw Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
    });
    for (const level of ["info", "error", "fatal"] as const) logger[level]("no room");
    write.mock.restore();
    logger.info("room");
    assert.equal((JSON.parse(readFileSync(join(folder, "log"), "utf8")) as { readonly msg: string }).msg, "room");
  } finally {
    closeSync(file);
    rmSync(folder, { recursive: true });
  }
});
