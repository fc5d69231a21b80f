import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { logIndex, type NodeId } from "../../../node/base/ids.ts";
import { lastReportKey } from "../../../node/catalog/tables/keys.ts";
import { encodeLastReport } from "../../../node/catalog/tables/row-codec.ts";
import { LastReports, peerLostReport } from "../../../node/consensus/membership/start-counter.ts";
import { MapCatalog } from "../../support/map-catalog.ts";

test("Reports: while its catalog is unavailable, a node returns the last report that it saw from a peer", () => {
  const self = "n1" as NodeId;
  const last = { node: self, membershipEpoch: logIndex(1), position: 7 };
  const catalog = new MapCatalog();
  catalog.write([{ key: lastReportKey(self), value: encodeLastReport(last) }]);
  let isReplacing = false;
  const known = { life: last.membershipEpoch, position: last.position, applied: logIndex(9) };
  const reports = new LastReports({
    applied: known.applied,
    get catalog(): MapCatalog {
      if (isReplacing) throw new DepositoError("no-quorum", "the catalog is being replaced");
      return catalog;
    },
  });
  assert.deepEqual(reports.of(self), known);
  isReplacing = true;
  assert.deepEqual(reports.of(self), known, "otherwise an older copy of the peer's data directory could vote");
  assert.equal(reports.of("n2" as NodeId), undefined);
});

test("Reports: a peer that has applied the last report's entry but does not know the report has lost it", () => {
  const at = (position: number, applied: number | undefined, membershipEpoch = 1) => ({
    life: logIndex(membershipEpoch),
    position,
    applied: applied === undefined ? undefined : logIndex(applied),
  });
  const last = at(7, 100);
  for (const seen of [at(6, 100), at(0, 900)]) assert.equal(peerLostReport(seen, last), true, JSON.stringify(seen));
  // The peer has the report, lags behind, refers to another epoch of this node, or runs a release that sends no applied
  // index.
  for (const seen of [undefined, at(7, 100), at(6, 99), at(6, 900, 2), at(6, undefined)])
    assert.equal(peerLostReport(seen, last), false, JSON.stringify(seen));
});
