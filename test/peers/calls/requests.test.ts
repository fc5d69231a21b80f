import assert from "node:assert/strict";
import { test } from "node:test";
import type { RequestLogQuery } from "../../../node/base/telemetry/request-record.ts";
import { RequestLog } from "../../../node/service/request-log/request-log.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { requestRecord } from "../../support/request-record.ts";
import { pair } from "../support/pair.ts";

test("requests: a peer reads a full log as the node itself does", async () => {
  const clock = new ManualClock();
  const log = new RequestLog(clock, (scope) => [{ keyId: `key of ${scope}`, at: 60_000 }]);
  const after = log.read({ type: "live", filter: {} }).live?.position;
  for (let index = 0; index < 5000; index++) {
    log.count("shop", true, 2 ** 33, 1);
    log.add(requestRecord({ caller: `key${index}` }));
  }
  const { coordinator, holder } = await pair({ requests: (query) => log.read(query) });
  const queries: RequestLogQuery[] = [
    { type: "failures", scope: undefined, filter: { bucket: undefined } },
    { type: "failures", scope: "other", filter: {} },
    { type: "live", filter: { errors: true }, after },
    { type: "live", filter: {}, after: undefined },
    { type: "activity", scope: "shop", nowMs: clock.wallMs() },
    { type: "uses", scope: "shop" },
  ];
  const { signal } = new AbortController();
  for (const query of queries)
    assert.deepEqual(await coordinator.client().requests(holder.id, query, signal), log.read(query));
});
