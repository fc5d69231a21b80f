import assert from "node:assert/strict";
import { beforeEach, describe, test } from "node:test";
import { logIndex, type NodeId, newClientId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import type { ReplicaEvent } from "../../../node/service/types.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { nextPosition } from "../../support/report-positions.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3 }, t);
});

async function raised(replicas: number): Promise<FileRecord> {
  const { record } = await cluster.deposit(0, "f", someBytes(100), { replicas: 1 });
  return edit(record, replicas);
}

function edit({ clientId, name }: FileRecord, replicas: number): Promise<FileRecord> {
  const preconditions = noPreconditions;
  return cluster.node(0).service.edit({ grant: grantTo({ clientId }), name, metadata: { replicas }, preconditions });
}

function wait(record: FileRecord, signal = new AbortController().signal) {
  return cluster.node(0).service.whenReplicated(record, { withinMs: 5000, signal });
}

const tick = () => new Promise((resolve) => setImmediate(resolve));

/** Whether `promise` is still pending after all ready callbacks have run. */
async function isPending(promise: Promise<unknown>): Promise<boolean> {
  const pending = Symbol("pending");
  await tick();
  return (await Promise.race([promise, tick().then(() => pending)])) === pending;
}

async function reportReplicasMade(record: FileRecord): Promise<void> {
  const { blobId } = record.blob;
  for (const { node, state } of record.holders) {
    if (state !== "missing") continue;
    const reports = [{ type: "made", blobId, writeSequence: 7 as never }] as const;
    const position = nextPosition();
    await cluster
      .node(0)
      .replication.propose({ type: "report-replicas", node, membershipEpoch: logIndex(1), position, reports });
  }
}

describe("waiting for replication", () => {
  test("resolves with the current record as soon as the last replica is made", async () => {
    const record = await raised(3);
    const waited = wait(record);
    assert.ok(await isPending(waited));
    await reportReplicasMade(record);
    assert.deepEqual(
      (await waited).holders.map(({ state }) => state),
      ["present", "present", "present"],
    );
    assert.deepEqual(await wait(await waited), await waited, "the file is already fully replicated");
  });

  test("resolves with the incomplete record on timeout or abort", async () => {
    const record = await raised(2);
    const waited = wait(record);
    assert.ok(await isPending(waited));
    cluster.clock.advance(5000);
    assert.deepEqual(await waited, record);
    const leaving = new AbortController();
    const left = wait(record, leaving.signal);
    assert.ok(await isPending(left));
    leaving.abort();
    assert.deepEqual(await left, record);
  });

  test("a later edit ends the wait with the new record, and a replacement ends it with the last known record", async () => {
    const record = await raised(3);
    const waited = wait(record);
    const lowered = await edit(record, 2);
    assert.deepEqual(await waited, lowered);
    const again = wait(lowered);
    await cluster.deposit(0, "f", someBytes(50));
    assert.deepEqual(await again, lowered);
  });

  test("a replica on a node that is away does not count", async () => {
    const { record } = await cluster.deposit(0, "f", someBytes(100), { replicas: 3 });
    const away = { type: "note-away", node: "n3" as NodeId, membershipEpoch: logIndex(1), away: true } as const;
    await cluster.node(0).replication.propose(away);
    const waited = wait(record);
    assert.ok(await isPending(waited));
    await cluster.node(0).replication.propose({ ...away, away: false });
    assert.deepEqual(await waited, record);
  });
});

describe("file events", () => {
  test("a client gets replication progress only for its own files, and nothing after it unsubscribes", async () => {
    const [events, foreign]: [ReplicaEvent[], ReplicaEvent[]] = [[], []];
    const { service } = cluster.node(0);
    const unsubscribe = service.replicaEvents(cluster.grant, (event) => events.push(event));
    service.replicaEvents(grantTo({ clientId: newClientId() }), (event) => foreign.push(event));
    const record = await raised(3);
    await reportReplicasMade(record);
    const { name, version } = record;
    const event = { type: "file", name, version, replicas: 3 };
    assert.deepEqual(events, [
      { ...event, present: 1, missing: 2, state: "at-risk" },
      { ...event, present: 2, missing: 1, state: "short" },
      { ...event, present: 3, missing: 0, state: "safe" },
    ]);
    unsubscribe();
    await edit(record, 1);
    assert.equal(events.length, 3);
    assert.deepEqual(foreign, []);
  });
});
