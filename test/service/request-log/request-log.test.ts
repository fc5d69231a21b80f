import assert from "node:assert/strict";
import { test } from "node:test";
import type { LivePosition, RecordFilter, RequestRecord } from "../../../node/base/telemetry/request-record.ts";
import { RequestLog } from "../../../node/service/request-log/request-log.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { requestRecord } from "../../support/request-record.ts";

const success = { status: 200, errorCode: null, reason: null };
const denied = { status: 403, errorCode: "AccessDenied" };
const stranger = { ...denied, client: null, caller: null };
const floodSize = 5000;
const idsOf = (records: readonly RequestRecord[]) => records.map(({ requestId }) => requestId);

function newLog(clock = new ManualClock()) {
  const log = new RequestLog(clock);
  const end = (fields: Partial<RequestRecord>) => {
    const record = requestRecord(fields);
    log.count(record.client, record.errorCode !== null, record.receivedBytes, record.sentBytes);
    log.add(record);
  };
  return {
    clock,
    log,
    end,
    flood: (fieldsOf: (index: number) => Partial<RequestRecord>) => {
      for (let index = 0; index < floodSize; index++) end({ requestId: `r${index}`, ...fieldsOf(index) });
    },
    failures: (filter: RecordFilter = {}) => log.read({ type: "failures", filter }).failures!,
    live: (scope?: string, after?: LivePosition, filter: RecordFilter = {}) =>
      log.read({ type: "live", scope, filter, after }).live!,
    activity: (scope?: string, nowMs = clock.wallMs()) => log.read({ type: "activity", scope, nowMs }).activity!,
  };
}

test("RequestLog: repeats fold across names, and a recent id still finds its own record", () => {
  const { flood, failures } = newLog();
  flood((index) => ({
    name: `photos/${index.toString(36)}`,
    reason: `photos/${index.toString(36)} is missing`,
    at: new Date(index).toISOString(),
  }));
  assert.deepEqual(
    failures().map(({ requestId, count, firstAt }) => [requestId, count, Date.parse(firstAt)]),
    [["r4999", floodSize, 0]],
  );
  assert.deepEqual(
    failures({ requestId: "r4000" }).map(({ name, count }) => [name, count]),
    [["photos/334", 1]],
  );
  assert.deepEqual(failures({ requestId: "r0" }), []);
});

test("RequestLog: other causes and buckets stay apart, but guessed buckets fold", () => {
  const { end, flood, failures } = newLog();
  for (const reason of ["statement 1 denies", "statement 2 denies"]) end({ ...denied, reason });
  for (const name of ["photos/a", "fotos/a"]) end({ name });
  end(success);
  assert.equal(failures().length, 4);
  flood((index) => ({ ...stranger, name: `guess${index}` }));
  assert.equal(failures().length, 4 + 17);
});

const floods: Record<string, (index: number) => Partial<RequestRecord>> = {
  "the same key's 404s": (index) => ({ address: `host${index}` }),
  "a scanner's requests": (index) => ({ ...stranger, address: "192.0.2.9", operation: `Op${index}` }),
  "another client's many keys": (index) => ({ ...denied, client: "other", caller: `key${index}` }),
  "very long names": (index) => ({ operation: `Op${index}`, name: "x".repeat(16_000) }),
};
for (const [title, fieldsOf] of Object.entries(floods))
  test(`RequestLog: ${title} stay within the bound, and displace no other failure`, () => {
    const { end, flood, failures } = newLog();
    end({ ...denied, requestId: "kept" });
    end({ ...stranger, requestId: "kept" });
    flood(fieldsOf);
    assert.equal(failures({ requestId: "kept" }).length, 2);
    assert.equal(failures({ requestId: "r4999" }).length, 1);
    assert.ok(JSON.stringify(failures()).length < 1.1 * 2 ** 20);
  });

test("RequestLog: each filter selects its requests", () => {
  const { end, live } = newLog();
  const { position } = live();
  end({ ...success, requestId: "a", name: "photos2/a", durationMs: 9 });
  end({ requestId: "b", caller: "ana" });
  const select = (filter: RecordFilter) => idsOf(live(undefined, position, filter).requests).join("");
  const filters = [{ errors: false }, { errors: true }, { bucket: "photos" }, { caller: "app" }, { minDurationMs: 9 }];
  assert.deepEqual(filters.map(select), ["ab", "b", "b", "a", "a"]);
});

test("RequestLog: a slow listener is told what it missed, and another client's listener notices nothing", () => {
  const { end, flood, live } = newLog();
  const [all, quiet] = [live().position, live("quiet").position];
  end({ ...success, client: "quiet" });
  flood(() => success);
  const { missed, requests } = live(undefined, all);
  assert.ok(missed > 0);
  assert.equal(missed + requests.length, floodSize + 1);
  const page = live("quiet", quiet);
  assert.deepEqual([idsOf(page.requests), page.missed, page.position.sequence], [["id"], 0, 1]);
});

test("RequestLog: a watch ends after ten seconds, and the gap counts as missed, as after a restart", () => {
  const { clock, log, end, live } = newLog();
  end(success);
  const { position } = live();
  assert.equal(log.isWatched, true);
  clock.advance(10_001);
  assert.equal(log.isWatched, false);
  end(success);
  assert.equal(live(undefined, position).missed, 1);
  const restarted = newLog(clock);
  restarted.end(success);
  assert.equal(restarted.live(undefined, position).missed, 1);
});

test("RequestLog: activity covers one hour, even for a node whose clock differs", () => {
  const { clock, end, activity } = newLog();
  end({});
  clock.advance(60_000);
  end({});
  end({ ...success, client: null });
  clock.advance(59 * 60_000);
  assert.equal(activity().at(-1)?.requests, 0);
  end(success);
  assert.deepEqual(activity()[0], { requests: 2, errors: 1, receivedBytes: 2, sentBytes: 4 });
  assert.deepEqual(activity().at(-1), { requests: 1, errors: 0, receivedBytes: 1, sentBytes: 2 });
  assert.equal(activity("shop")[0]?.requests, 1);
  assert.deepEqual(activity(undefined, clock.wallMs() + 3_600_000), activity());
});

test("RequestLog: only the latest clients keep their own activity, but the sum includes all", () => {
  const { flood, activity } = newLog();
  flood((index) => ({ ...success, client: `c${index}` }));
  assert.deepEqual(
    ["c0", "c4999", undefined].map((scope) => activity(scope).at(-1)?.requests),
    [undefined, 1, floodSize],
  );
});

test("RequestLog: a request without a response has failed, and so has one with an error after status 200", () => {
  const { end, failures } = newLog();
  end({ ...success, status: 0 });
  end({ status: 200 });
  assert.equal(failures().length, 2);
});
