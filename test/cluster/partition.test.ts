import assert from "node:assert/strict";
import { test } from "node:test";
import type { ApiClient } from "../support/api-client.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { quickElections } from "../support/cluster-options.ts";
import { bothDirections, type Direction } from "../support/peer-network.ts";

// test/raft/partition.test.ts shows in virtual time that such partitions cause no election, and which node leads.

const deposits = 20;

/** The directions to cut between the leader, a follower and the third node. */
const cuts: Readonly<Record<string, (leader: string, follower: string, third: string) => readonly Direction[]>> = {
  "a node is cut off from all others": (leader, follower, third) => [
    ...bothDirections(follower, leader),
    ...bothDirections(follower, third),
  ],
  "a node and the leader are cut off from each other": (leader, follower) => bothDirections(leader, follower),
  "a node does not hear the leader": (leader, follower) => [[leader, follower]],
  "the leader does not hear a node": (leader, follower) => [[follower, leader]],
  "the leader is cut off from all others": (leader, follower, third) => [
    ...bothDirections(leader, follower),
    ...bothDirections(leader, third),
  ],
};

test("Partition: deposits continue, and the node that was cut off lists them all afterwards, when", async (t) => {
  const cluster = await startCluster(t, { proxied: true, config: quickElections });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  for (const [where, directionsOf] of Object.entries(cuts))
    await t.test(where, async () => {
      const leader = await cluster.waitForLeader();
      const [follower, third] = cluster.members.filter((member) => member !== leader) as [ClusterMember, ClusterMember];
      const isLeaderAway = where.startsWith("the leader is cut off");
      const heal = cluster.network.injectFault(directionsOf(leader.id, follower.id, third.id), { isCut: true });
      try {
        await assertWrites(cluster, client, where, isLeaderAway ? [follower, third] : [leader, third]);
      } finally {
        heal();
      }
      await cluster.waitReady();
      const returned = isLeaderAway ? leader : follower;
      const records = await client.allRecords(returned.id, `${where}/`);
      const deposited = Array.from({ length: deposits }, (_, file) => `${where}/${file}`);
      assert.deepEqual(
        records.map(({ name }) => name),
        deposited.toSorted(),
      );
    });
});

/**
 * Deposits through these nodes in rotation. The only replica stays on the coordinator, so only the log must cross the
 * network.
 */
async function assertWrites(
  cluster: Cluster,
  client: ApiClient,
  prefix: string,
  coordinators: readonly ClusterMember[],
) {
  for (let file = 0; file < deposits; file++)
    await cluster.eventually("the deposit succeeds", async () => {
      const coordinator = coordinators[file % coordinators.length]?.id ?? "n1";
      const { status, slug } = await client.deposit(coordinator, `${prefix}/${file}`, "bytes", { replicas: 1 });
      // A node responds with no-quorum while there is briefly no leader, as after a partition.
      if (slug !== "no-quorum") assert.ok([200, 201].includes(status), `${status} ${slug}`);
      return slug === undefined ? true : undefined;
    });
}
