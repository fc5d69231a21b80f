import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { limitFileSize, whyNoFileSizeLimit } from "../support/file-size-limit.ts";

const editors = 16;
/** Each edit appends a few hundred bytes to every log, so together they far exceed the file size limit. */
const maxEdits = 1000;

test("A node exits when a write to its log fails; no acknowledged change is lost, and the node recovers after a restart", {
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
      for (let editNumber = 1; ; editNumber++) {
        const contentType = `text/x-${editNumber}`;
        const reply = await client.edit(editNumber % 2 === 0 ? leader.id : other.id, `f${editor}`, { contentType });
        assert.equal(reply.status, 200, reply.bytes.toString());
        if (!member.isRunning) return contentType;
        assert.ok(editNumber < maxEdits, "the node keeps running past the file size limit");
      }
    }),
  );
  assert.equal((await member.exited).code, 1);
  assert.match(
    member.stderr,
    /^deposito: [^\n]*too large[^\n]*$/,
    "the reason goes to stderr, because the log file may be on the same disk",
  );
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
