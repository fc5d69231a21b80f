import assert from "node:assert/strict";
import { test } from "node:test";
import type { Request } from "express";
import { pino } from "pino";
import { FailedSignIns, failedSignInLinesPerMinute } from "../../node/api/observability/failed-sign-ins.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { basicOf, startApi } from "./support/running-api.ts";

function recordLines() {
  const lines: Record<string, unknown>[] = [];
  const write = (line: string) => void lines.push(JSON.parse(line));
  return { lines, logger: pino({ level: "warn", base: null, timestamp: false }, { write }) };
}

test("Failed sign-ins: wrong credentials are logged without secrets, and missing or right ones are not", async () => {
  const { lines, logger } = recordLines();
  const { http, service } = await startApi({ logger });
  await service.ensureRootKey({ id: "admin", secret: "right password" });
  const send = (authorization: string) => http.get("/v1/cluster").set({ authorization });

  await http.get("/v1/cluster").expect(401);
  await send(basicOf("admin", "right password")).expect(200);
  for (const wrong of [basicOf("admin", "SECRET-typo"), basicOf("SECRET-as-id", "admin"), "Bearer SECRET", "SECRET"])
    await send(wrong).expect(401);

  assert.deepEqual(
    lines.map(({ msg, id }) => [msg, id]),
    ["admin", undefined, undefined, undefined].map((id) => ["a sign-in failed", id]),
  );
  assert.match(String(lines[0]?.["address"]), /127\.0\.0\.1|::1/);
  assert.doesNotMatch(JSON.stringify(lines), /SECRET/);
});

test("Failed sign-ins: a flood leaves a few short lines of plain text each minute, and the number of the rest", () => {
  const [{ lines, logger }, clock] = [recordLines(), new ManualClock()];
  const failures = new FailedSignIns("s3", { clock, logger, service: { isKnownId: () => false } });
  const request = { ip: "192.0.2.1", headers: { "user-agent": `\u009b2J${"x".repeat(9000)}` } } as Request;

  for (let second = 0; second < 50; second++) {
    failures.log(request, undefined, "wrong");
    clock.advance(1000);
  }
  assert.equal(lines.length, failedSignInLinesPerMinute);
  assert.match(String(lines[0]?.["userAgent"]), /^\?2Jx{197}$/);
  clock.advance(10_000);
  failures.log(request, undefined, "wrong");

  assert.deepEqual(
    lines.slice(failedSignInLinesPerMinute).map(({ more }) => more),
    [50 - failedSignInLinesPerMinute, undefined],
  );
});
