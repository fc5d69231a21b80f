import assert from "node:assert/strict";
import { test } from "node:test";
import { type BackupId, logIndex, writeSequence } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import type { Hello } from "../../../node/peers/calls/hello.ts";
import { encodeHello, parseHello } from "../../../node/peers/calls/hello.ts";
import { PeerCluster, testClusterId } from "../support/nodes.ts";

const cluster = new PeerCluster();
const [n1, n2] = [cluster.record(cluster.add("n1")), cluster.record(cluster.add("n2"))];
const roster = { clusterId: testClusterId, clusterName: "test", applied: logIndex(70) };

test("Hello: a node and its roster round-trip through the encoding", () => {
  const members = [
    { ...n1, state: "member", membershipEpoch: logIndex(1) } as const,
    { ...n2, state: "draining", membershipEpoch: logIndex(7) } as const,
  ];
  for (const hello of [
    { self: n1, roster: { ...roster, members } },
    { self: n2, roster: undefined },
    { self: n2, roster: undefined, restored: "0123456789abcdef".repeat(2) as BackupId },
    { self: n2, roster: undefined, level: 3, clusterName: "test" },
  ] satisfies Hello[])
    assert.deepEqual(parseHello(encodeHello(hello)), hello);
});

test("Hello: a member's other catalog fields are omitted, so that the peer can parse the message", () => {
  const record: MemberRecord = {
    ...n1,
    state: "member",
    away: true,
    membershipEpoch: logIndex(1),
    collectionFence: writeSequence(9),
  };
  const hello = parseHello(encodeHello({ self: record, roster: { ...roster, members: [record] } }));
  assert.deepEqual(hello, {
    self: n1,
    roster: { ...roster, members: [{ ...n1, state: "member", membershipEpoch: 1 }] },
  });
});

test("Hello: unknown fields from a newer node are ignored", () => {
  const hello = { self: n1, roster: { ...roster, members: [{ ...n1, state: "member", life: 1 }] } };
  const more = { ...hello, more: 1, self: { ...n1, more: {} }, roster: { ...hello.roster, more: [] } };
  assert.deepEqual(parseHello(JSON.stringify(more)), parseHello(JSON.stringify(hello)));
  assert.equal(parseHello(JSON.stringify(more))?.roster?.members[0]?.membershipEpoch, 1);
});

test("Hello: unknown roles and states are tolerated in a roster, but a blank node with an unknown role is rejected", () => {
  const members = [
    { ...n1, role: "witness", state: "resting", life: 1 },
    { ...n2, state: "member", life: 1 },
  ];
  const parsed = parseHello(JSON.stringify({ self: { ...n1, role: "witness" }, roster: { ...roster, members } }));
  const [first, second] = parsed?.roster?.members ?? [];
  assert.deepEqual(
    [first, second],
    [
      { ...n1, role: "storage", state: "member", membershipEpoch: 1 },
      { ...n2, state: "member", membershipEpoch: 1 },
    ],
  );
  assert.equal(parseHello(JSON.stringify({ self: { ...n1, role: "witness" } })), undefined);
});

test("Hello: malformed input parses to undefined", () => {
  for (const text of [
    "",
    "{}",
    "null",
    JSON.stringify({ self: { ...n1, id: "N 1" } }),
    JSON.stringify({ self: n1, roster: 1 }),
    JSON.stringify({ self: n1, restored: "yesterday's" }),
  ])
    assert.equal(parseHello(text), undefined, text);
});
