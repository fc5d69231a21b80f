import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { limitFileSize, whyNoFileSizeLimit } from "../support/file-size-limit.ts";

const editors = 16;
/** Each writes some hundred bytes in every log: far more than the limit together. */
const maxTurns = 1000;

test("A node whose writes are refused in the middle of the log ends: every change stays acknowledged, and it comes back whole", {
  skip: whyNoFileSizeLimit,
}, async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();
  const leader = await cluster.waitForLeader();
  const [member, other] = cluster.members.filter((each) => each !== leader) as [ClusterMember, ClusterMember];
  for (let editor = 0; editor < editors; editor++) await client.deposit(leader.id, `f${editor}`, "x", { replicas: 1 });
  limitFileSize(member);
  member.expectExit();
  const last = await Promise.all(
    Array.from({ length: editors }, async (_, editor) => {
      for (let turn = 1; ; turn++) {
        const contentType = `text/x-${turn}`;
        const reply = await client.edit(turn % 2 === 0 ? leader.id : other.id, `f${editor}`, { contentType });
        assert.equal(reply.status, 200, reply.bytes.toString());
        if (!member.isRunning) return contentType;
        assert.ok(turn < maxTurns, "it writes beyond the limit");
      }
    }),
  );
  assert.equal((await member.exited).code, 1);
  assert.match(member.stderr, /^deposito: [^\n]*too large[^\n]*$/, "the log may be on that disk, and say nothing");
  member.start();
  await cluster.waitReady();
  await cluster.waitFullyReplicated();
  for (const { id } of cluster.members) {
    const records = await Promise.all(last.map((_, editor) => client.record(id, `f${editor}`)));
    assert.deepEqual(
      records.map(({ record }) => record.contentType),
      last,
      `through ${id}`,
    );
  }
});
