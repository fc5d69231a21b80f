import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { checkHistory } from "../linearizability/checker.ts";
import { runClients } from "../linearizability/clients.ts";
import { describeViolation } from "../linearizability/describe-violation.ts";
import { LibraryClient } from "../linearizability/library-client.ts";
import { NamePool } from "../linearizability/name-pool.ts";
import { Recorder } from "../linearizability/recorder.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { quickElections } from "../support/cluster-options.ts";
import { pick, seededRandom } from "../support/seeded-random.ts";
import { testSeed as seed } from "../support/test-seed.ts";
import { until } from "../support/until.ts";

test("Library: three real nodes, one of which is paused", async (t) => {
  t.diagnostic(`seed ${seed}`);
  const cluster = await startCluster(t, { config: quickElections });
  await t.test("a get and a put are served by the other nodes without waiting for a timeout or a backoff", () =>
    assertFailsOver(cluster),
  );
  await t.test(
    "files stay linearizable while responses are lost, nodes are paused one at a time, and the secret is rotated",
    () => staysLinearizable(cluster),
  );
});

/** Uses the default settings: a retry timeout of 15 s, and 30 s for which a node may be silent. */
async function assertFailsOver(cluster: Cluster): Promise<void> {
  const leader = await cluster.waitForLeader();
  const follower = cluster.members.find((member) => member !== leader);
  assert.ok(follower);
  const credentials = await DepositoClient.register({ endpoints: [leader.api] });
  for (const paused of [follower, leader]) {
    const others = cluster.members.filter((member) => member !== paused);
    const failovers: { readonly endpoint: string; readonly pauseMs: number }[] = [];
    const retry = {
      onRetry: ({ endpoint, pauseMs }: (typeof failovers)[number]) => failovers.push({ endpoint, pauseMs }),
    };
    const endpoints = [paused, ...others].map(({ api }) => api);
    paused.pause();
    try {
      // Until a new leader is elected, the other nodes may refuse requests.
      if (paused === leader) await cluster.waitForLeader(leader);
      const client = new DepositoClient({ endpoints, ...credentials, retry });
      await client.put(paused.id, "bytes");
      assert.equal(await (await client.get(paused.id)).text(), "bytes");
    } finally {
      paused.resume();
    }
    assert.deepEqual(failovers, [{ endpoint: paused.api, pauseMs: 0 }]);
  }
}

const clients = 6;
const pauses = 6;
const responsesBetween = 15;

async function staysLinearizable(cluster: Cluster): Promise<void> {
  const nodes = new Map(cluster.members.map(({ id, api }) => [id, api]));
  let credentials = await DepositoClient.register({ endpoints: [...nodes.values()] });
  const random = seededRandom(seed);
  const client = new LibraryClient({
    nodes,
    credentials,
    secret: () => credentials.secret,
    random,
    responseLossRate: 0.1,
  });
  const recorder = new Recorder(client, 30_000);
  const names = new NamePool({ prefix: "shared", activeNames: 3, maxOperations: 100, maxUnknown: 8 });
  const end = new AbortController();
  const ids = [...nodes.keys()];
  const working = runClients({ recorder, names, tag: "l", count: clients, nodes: () => ids, seed, end: end.signal });
  try {
    for (let pause = 0; pause < pauses; pause++) {
      await pausedWhile(pick(cluster.members, random), () => answered(recorder, responsesBetween));
      const previous = credentials;
      const { secret } = await new DepositoClient({ endpoints: [...nodes.values()], ...previous }).rotateSecret();
      credentials = { ...previous, secret };
      for (const endpoint of nodes.values())
        await assert.rejects(new DepositoClient({ endpoints: [endpoint], ...previous }).put("late", "never"), {
          slug: "unauthenticated",
        });
      await answered(recorder, responsesBetween);
    }
  } finally {
    end.abort();
    await working;
  }
  assert.deepEqual(recorder.unexpectedResponses, []);
  const verdict = checkHistory(recorder.history);
  assert.equal(verdict.type, "linearizable", verdict.type === "violation" ? describeViolation(verdict) : verdict.type);
  assert.ok(client.lostResponses > 0, "no response was lost");
}

async function pausedWhile(member: ClusterMember, act: () => Promise<void>): Promise<void> {
  member.pause();
  try {
    await act();
  } finally {
    member.resume();
  }
}

/** Resolves when `more` further operations have completed. */
async function answered(recorder: Recorder, more: number): Promise<void> {
  const count = () => recorder.history.filter(({ outcome }) => outcome !== undefined).length;
  const enough = count() + more;
  await until("more operations are answered", () => count() >= enough);
}
