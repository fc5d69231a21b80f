import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { hasRoomForCopy } from "../../../node/service/encryption/job-space.ts";
import type { ServiceOptions } from "../../../node/service/options.ts";

const node = "n2" as NodeId;

/** Whether 500 bytes fit on a node that measured 1000 free bytes while it had 1000 in replicas. */
function hasRoom(reported: object, inCatalog: object): boolean {
  const options = {
    limits: { minFreeBytes: 0 },
    gossip: { of: () => ({ status: { freeBytes: 1000, bytes: 1000, measuredReplicaBytes: 1000, ...reported } }) },
    replication: { totals: () => ({ nodes: new Map([[node, { bytes: 1000, ...inCatalog }]]) }) },
  };
  return hasRoomForCopy(options as unknown as ServiceOptions, node, 500);
}

test("Encrypting existing files: a pull takes room from the job until the node has measured its disk again", () => {
  assert.equal(hasRoom({}, {}), true);
  assert.equal(hasRoom({}, { missingBytes: 500 }), false, "while it is pending");
  assert.equal(hasRoom({}, { bytes: 1500 }), false, "when only the catalog knows that it has ended");
  assert.equal(hasRoom({ bytes: 1500 }, {}), false, "when only the node does");
  assert.equal(hasRoom({ bytes: 1500, measuredReplicaBytes: 1500 }, { bytes: 1500 }), true);
  assert.equal(hasRoom({ measuredReplicaBytes: undefined }, {}), true, "on a node that does not say");
});
