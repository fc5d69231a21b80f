import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { logIndex, type NodeId } from "../../../node/base/ids.ts";
import { PullSources } from "../../../node/maintenance/holder/pull-sources.ts";
import type { MaintenanceOptions } from "../../../node/maintenance/options.ts";
import { FakeFiles } from "../../consensus/support/fake-files.ts";
import { foundingOf } from "../../consensus/support/node-disk.ts";
import { InProcessLog, InProcessReplication } from "../../support/in-process-log.ts";
import { neverLate } from "../../support/peer-delays.ts";
import { nextPosition } from "../../support/report-positions.ts";

const all = ["n1", "n2", "n3", "n4"] as NodeId[];
const [n1, n2, n3, n4] = all as [NodeId, NodeId, NodeId, NodeId];

test("Sources: if the record lists no present replica, every reachable member is tried, starting with this node", async () => {
  const replication = new InProcessReplication(n1, new InProcessLog(foundingOf(...all)));
  const files = await FakeFiles.open({ id: n1, replicated: replication });
  const blobId = await files.deposit("f", [n1], 1);
  const reports = [{ type: "lost", blobId }] as const;
  const membershipEpoch = logIndex(1);
  await replication.propose({ type: "report-replicas", node: n1, membershipEpoch, position: nextPosition(), reports });
  const gossip = {
    of: () => undefined,
    refreshLocal: () => undefined,
    isSilent: (node) => node === n4,
  } as MaintenanceOptions["gossip"];
  const sources = new PullSources({ self: n1, replication, gossip, delays: neverLate() });
  const tried: NodeId[] = [];
  const search = (failure: (source: NodeId) => DepositoError) =>
    sources.search(files.record("f"), async (source) => {
      tried.push(source);
      throw failure(source);
    });
  const hasNone = (source: NodeId) => new DepositoError("blob-not-found", `${source} has no such blob`);
  assert.equal(await search(hasNone), undefined);
  assert.equal(tried[0], n1);
  assert.deepEqual(tried.toSorted(), [n1, n2, n3]);
  const isUnsure = (source: NodeId) =>
    source === n2 ? new DepositoError("storage-unreadable", "not now") : hasNone(source);
  await assert.rejects(search(isUnsure), { code: "storage-unreadable" });
});
