import assert from "node:assert/strict";
import { test } from "node:test";
import { Packr } from "msgpackr";
import { logIndex, newBlobId } from "../../../node/base/ids.ts";
import type { ConsensusReport } from "../../../node/peers/streams/node-status.ts";
import { decodeStatus, encodeStatus } from "../../../node/peers/streams/node-status.ts";
import { emptyHistogram } from "../../../node/service/cluster/request-latencies.ts";
import { freeBytesOf } from "../../../node/storage/system/system-files.ts";
import { idleFollower, nodeStatus } from "../../support/node-status.ts";
import { nodeId } from "../support/nodes.ts";

const packr = new Packr({ useRecords: false });

test("Statuses: a valid status round-trips with or without its optional fields, and an invalid one is rejected", () => {
  const leading: ConsensusReport = {
    ...idleFollower,
    role: "leader",
    syncs: { meanMs: 1.25, longestMs: 30 },
    followers: [{ node: nodeId("n2"), matchIndex: logIndex(4), state: "snapshot", isActive: false }],
  };
  const status = nodeStatus(nodeId("n1"), {
    checkpoint: { index: logIndex(8), digest: "0f" },
    scrub: { roundStartedAt: 7, cursor: newBlobId(), previousRoundStartedAt: 5 },
    door: { atMs: 12.5, deposits: [0, 3], retrievals: [1] },
    consensus: leading,
  });
  for (const each of [status, { ...status, checkpoint: undefined, scrub: undefined, door: undefined }])
    assert.deepEqual(decodeStatus(encodeStatus(each)), each);
  const newer = packr.pack({ ...status, surplus: 1 });
  assert.deepEqual(decodeStatus(newer), status, "extra fields from a newer build are ignored");
  for (const other of [
    { ...status, node: "N1" },
    { ...status, term: -1 },
    { ...status, consensus: undefined },
    { ...status, consensus: { ...leading, syncs: { meanMs: -1, longestMs: 0 } } },
    [],
  ])
    assert.equal(decodeStatus(packr.pack(other)), undefined, JSON.stringify(other));
  assert.equal(decodeStatus(Buffer.of(0xc1)), undefined);
});

test("Statuses: fields in a newer release's format are dropped, and the rest of the status is kept", () => {
  const follower = { node: nodeId("n2"), matchIndex: logIndex(4), state: "snapshot", isActive: false } as const;
  const status = nodeStatus(nodeId("n1"), { consensus: { ...idleFollower, followers: [follower] } });
  const newer: readonly [object, object][] = [
    [{ scrub: { roundStartedAt: 7, cursor: "no blob id" } }, { scrub: undefined }],
    [{ door: { atMs: 1, deposits: { below: 1 }, retrievals: [] } }, { door: undefined }],
    [{ door: { atMs: 1, deposits: [1.5], retrievals: [] } }, { door: undefined }],
    [{ door: { atMs: 1, deposits: [], retrievals: Array.from({ length: 65 }, () => 0) } }, { door: undefined }],
    [{ checkpoint: { index: 8, digest: "blake3:00" } }, { checkpoint: undefined }],
    [{ build: "3.0.0" }, { build: undefined }],
    [{ promises: [1, 2] }, { promises: undefined }],
    [{ consensus: { ...status.consensus, role: "witness" } }, {}],
    [{ consensus: { ...status.consensus, followers: [follower, { ...follower, state: "asleep" }] } }, {}],
  ];
  for (const [sentFields, kept] of newer)
    assert.deepEqual(
      decodeStatus(packr.pack({ ...status, ...sentFields })),
      { ...status, ...kept },
      JSON.stringify(sentFields),
    );
});

test("Statuses: a status round-trips when an unlimited file system reports 8 EiB of free space", () => {
  const freeBytes = freeBytesOf({ bsize: 1_048_576, frsize: 1_048_576, bavail: 8_796_093_022_206, files: 0, ffree: 0 });
  const status = nodeStatus(nodeId("n1"), { freeBytes });
  assert.deepEqual(decodeStatus(encodeStatus(status)), status);
});

test("Statuses: the status that the leader of five busy nodes sends each second is below 1.5 KiB, traffic included", () => {
  const max = Number.MAX_SAFE_INTEGER;
  const matchIndex = logIndex(max);
  const millions = emptyHistogram().map((_, bucket) => (bucket < 20 ? 5_000_000 : 0));
  const busy = nodeStatus(nodeId("node-number-1"), {
    api: { host: "node-number-1.cluster.example", port: 65_535 },
    match: matchIndex,
    applied: matchIndex,
    files: max,
    bytes: max,
    freeBytes: max,
    checkpoint: { index: matchIndex, digest: "ab".repeat(16) },
    scrub: { roundStartedAt: max, cursor: newBlobId(), previousRoundStartedAt: max },
    door: { atMs: 1_234_567.89, deposits: millions, retrievals: millions },
    consensus: {
      role: "leader",
      commitIndex: matchIndex,
      log: { entries: max, sizeBytes: max },
      syncs: { meanMs: 12.34, longestMs: 567.89 },
      elections: { started: max, won: max },
      snapshots: { serving: 2, installing: false },
      queues: { proposals: max, reads: max, unwritten: max, unapplied: max },
      followers: [2, 3, 4, 5].map((at) => ({
        node: nodeId(`node-number-${at}`),
        matchIndex,
        state: "replicate" as const,
        isActive: true,
      })),
    },
  });
  assert.ok(encodeStatus(busy).length < 1536, `${encodeStatus(busy).length} bytes`);
});
