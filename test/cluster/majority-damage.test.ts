import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { readiness } from "../../cli/local/cluster-api.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { levelDbFolder } from "../support/disk-faults.ts";

/** Kills every node and empties on some of them what LevelDB cannot be opened without; those of `back` are started again. */
async function strike(
  cluster: Cluster,
  damaged: readonly string[],
  kind: "catalog" | "log",
  back = cluster.members,
): Promise<void> {
  await Promise.all(cluster.members.map((member) => member.kill()));
  for (const id of damaged) writeFileSync(join(levelDbFolder(cluster.node(id).dataDir, kind), "CURRENT"), "");
  for (const member of back) member.start();
}

/** What a node has lost is only missed where its catalog does not have it yet: so this strikes until a leader is missed. */
async function loseEntries(
  cluster: Cluster,
  damaged: readonly string[],
  change: () => Promise<unknown>,
): Promise<void> {
  const back = cluster.members.filter(({ id }) => damaged.includes(id));
  for (;;) {
    await change();
    await strike(cluster, damaged, "log", back);
    const isMissed = await cluster.eventually("they serve, or cannot", async () => {
      const answers = await Promise.all(back.map(({ api }) => readiness(api)));
      if (answers.every(({ ready }) => ready)) return "no";
      return answers.every(({ reasons }) => reasons.includes("lost entries")) ? "yes" : undefined;
    });
    if (isMissed === "yes") return;
    for (const member of cluster.members) if (!back.includes(member)) member.start();
    await cluster.waitReady();
  }
}

/** Resolves once each of `members` gives a reason like `pattern`, and has logged the same as an error. */
async function allSay(cluster: Cluster, pattern: RegExp, members = cluster.members): Promise<void> {
  let reasons: readonly string[] = [];
  await cluster.eventually(
    "every node says what is wrong",
    async () => {
      const answers = await Promise.all(members.map(({ api }) => readiness(api)));
      reasons = answers.map((answer) => answer.reasons);
      return reasons.every((each) => pattern.test(each)) ? true : undefined;
    },
    () => reasons.join("\n"),
  );
  for (const member of members) {
    const errors = member.logLines(1000).filter((line) => line.includes('"level":50'));
    assert.ok(
      errors.some((line) => pattern.test(line)),
      `${member.id}: ${errors.join("\n")}`,
    );
  }
}

test("Where a majority is damaged", async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();
  const bytes = randomBytes(1000);
  await client.deposit("n1", "a", bytes, { replicas: 3 });
  const assertServed = async () => {
    for (const { id } of cluster.members) assert.ok((await client.retrieve(id, "a")).bytes.equals(bytes), id);
  };

  await t.test(
    "no node is elected while the voter that has all promises is away, and both others say so and what to do",
    async () => {
      const back = cluster.members.filter(({ id }) => id !== "n3");
      await loseEntries(cluster, ["n1", "n2"], () => client.deposit("n1", "b", randomBytes(1000), { replicas: 3 }));
      await allSay(cluster, /no node can be elected: n1, n2 lost log entries.*Disaster recovery/, back);
      assert.match((await cluster.status())?.trouble ?? "", /no node can be elected: n1, n2/);
      cluster.node("n3").start();
      await cluster.waitReady();
      await assertServed();
    },
  );

  await t.test("the nodes without a catalog get it from the one that has one", async () => {
    await strike(cluster, ["n1", "n3"], "catalog");
    await cluster.waitReady();
    await assertServed();
  });

  await t.test("and no node has a catalog, none serves anything, and every one says so and what to do", async () => {
    await strike(cluster, ["n1", "n2", "n3"], "catalog");
    await allSay(cluster, /no node of the cluster has a usable catalog.*Disaster recovery/);
    const reply = await client.record("n2", "a");
    assert.equal(reply.slug, "no-quorum");
    assert.match(reply.bytes.toString(), /no node of the cluster has a usable catalog/);
  });
});
