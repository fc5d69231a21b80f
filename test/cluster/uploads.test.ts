import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { test } from "node:test";
import { request } from "undici";
import { basicAuth } from "../../cli/local/cluster-api.ts";
import type { ApiClient, RecordBody } from "../support/api-client.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { lacksLinux } from "../support/needs.ts";
import { descriptorsOf, peakMemoryBytes } from "../support/process-stats.ts";
import { stagesIn } from "../support/replicas-on-disk.ts";
import { sha256Of } from "../support/sha256.ts";

const nodeIds = ["n1", "n2", "n3"] as const;
const MiB = 1 << 20;
const noProc = lacksLinux("/proc");

function presentOf({ placement }: RecordBody): string[] {
  return placement.filter(({ state }) => state === "present").map(({ node }) => node);
}

/** Yields the bytes in ten parts, and awaits `act` after `at` of them. */
async function* tenths(bytes: Buffer, at: number, act: () => Promise<void>): AsyncGenerator<Buffer> {
  const partBytes = Math.ceil(bytes.length / 10);
  for (let tenth = 0; tenth <= 10; tenth++) {
    if (tenth === at) await act();
    if (tenth < 10) yield bytes.subarray(tenth * partBytes, (tenth + 1) * partBytes);
  }
}

/** Waits until a node has staged `sizeBytes` of the one upload in flight. */
async function waitStaged(cluster: Cluster, node: string, sizeBytes: number): Promise<void> {
  const { dataDir } = cluster.node(node);
  await cluster.eventually(`${node} staged ${sizeBytes} B`, async () =>
    stagesIn(dataDir).some((stage) => stage.sizeBytes >= sizeBytes) ? true : undefined,
  );
}

/** Waits until no disk has a stage, or a blob with this digest. */
async function assertNoLeftovers(cluster: Cluster, sha256: string): Promise<void> {
  await cluster.eventually(
    "nothing of the upload is left",
    async () => {
      const stages = cluster.members.flatMap(({ dataDir }) => stagesIn(dataDir));
      return stages.length === 0 && (await cluster.replicasOnDisk(sha256)).length === 0 ? true : undefined;
    },
    () => cluster.members.map(({ id, dataDir }) => `${id}: ${JSON.stringify(stagesIn(dataDir))}`).join("; "),
  );
}

test("A node is killed while a deposit is in flight", async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();
  const bytes = randomBytes(20 * MiB);
  const deposited = new Map<string, Buffer>();

  // test/service/deposit/deposit-failures.long.test.ts shows that a kill at any tenth costs one replica.
  for (const tenth of [5, 10]) {
    await t.test(`a holder killed after ${tenth} tenths of 20 MiB: the deposit succeeds`, async () => {
      const [coordinator, victim] = [nodeIds[tenth % 3] ?? "n1", nodeIds[(tenth + 1) % 3] ?? "n1"];
      const [name, content] = [`tenth/${tenth}`, Buffer.concat([Buffer.from(`${tenth}`), bytes])];
      const body = tenths(content, tenth, async () => {
        await waitStaged(cluster, victim, (tenth - 1) * 2 * MiB);
        await cluster.node(victim).kill();
      });
      const reply = await client.deposit(coordinator, name, body, { replicas: 3 });
      cluster.node(victim).start();
      await cluster.waitReady();
      await cluster.waitConnected();
      assert.equal(reply.status, 201, reply.bytes.toString());
      assert.ok(presentOf(reply.record).length >= 2, JSON.stringify(reply.record.placement));
      assert.equal(reply.record.sha256, sha256Of(content));
      deposited.set(name, content);
    });
  }

  await t.test("all those files are fully replicated afterwards", async () => {
    await cluster.waitFullyReplicated();
    const onDisk = await cluster.allReplicasOnDisk();
    for (const [name, content] of deposited) {
      const hasReplica = (node: string) =>
        onDisk.get(node)?.some(({ sha256, intact }) => intact && sha256 === sha256Of(content)) === true;
      assert.deepEqual(nodeIds.filter(hasReplica), nodeIds, name);
      assert.equal(sha256Of((await client.retrieve("n1", name)).bytes), sha256Of(content));
      await client.remove("n1", name);
    }
  });

  await t.test(
    "the coordinator is killed midway: nothing is visible or left on disk, and a retry through another node succeeds",
    async () => {
      const coordinator = await cluster.waitForLeader();
      const body = tenths(bytes, 5, async () => {
        for (const node of nodeIds) await waitStaged(cluster, node, 6 * MiB);
        await coordinator.kill();
      });
      await assert.rejects(client.deposit(coordinator.id, "door", body, { replicas: 3 }));
      const other = (await cluster.waitForLeader(coordinator)).id;
      assert.equal((await client.record(other, "door")).slug, "file-not-found");
      assert.deepEqual(((await client.list(other, { prefix: "door" })).json() as { records: unknown[] }).records, []);
      coordinator.start();
      await cluster.waitReady();
      await assertNoLeftovers(cluster, sha256Of(bytes));
      assert.equal((await client.deposit(other, "door", bytes, { replicas: 3 })).status, 201);
      await client.remove(other, "door");
    },
  );

  await t.test(
    "the response is lost because the coordinator died: a retry through another node returns created or unchanged",
    async (sub) => {
      const outcomes: string[] = [];
      await client.deposit("n1", "retry", randomBytes(20_000), { replicas: 3 });
      const startMs = performance.now();
      await client.deposit("n2", "retry", randomBytes(20_000), { replicas: 3 });
      const usualMs = performance.now() - startMs;
      for (let round = 0; round < 3; round++) {
        const coordinator = nodeIds[round % 3] ?? "n1";
        const other = nodeIds[(round + 1) % 3] ?? "n1";
        const [name, content] = [`retry/${round}`, randomBytes(20_000)];
        const lost = client.deposit(coordinator, name, content, { replicas: 3 }).catch(() => undefined);
        // Kill at points from the first byte to a little after the usual response time.
        await new Promise((resolve) => setTimeout(resolve, (round / 2) * usualMs));
        await cluster.node(coordinator).kill();
        const response = await lost;
        await cluster.waitForLeader();
        const again = await client.deposit(other, name, content, { replicas: 3 });
        assert.ok([200, 201].includes(again.status), again.bytes.toString());
        assert.match(again.record.outcome ?? "", response === undefined ? /^(created|unchanged)$/ : /^unchanged$/);
        outcomes.push(`${response?.status ?? "lost"} → ${again.record.outcome}`);
        assert.ok((await client.retrieve(other, name)).bytes.equals(content));
        cluster.node(coordinator).start();
        await cluster.waitReady();
      }
      await cluster.waitFullyReplicated();
      sub.diagnostic(outcomes.join(", "));
    },
  );
});

test("Uploads and downloads on a healthy cluster", async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();
  const pidOf = (node: string) => cluster.node(node).pid ?? assert.fail(node);

  await t.test(
    "clients that disconnect midway leave no data and no open file descriptor",
    { skip: noProc },
    async () => {
      const bytes = randomBytes(8 * MiB);
      const upload = async (index: number) => {
        const abort = new AbortController();
        const body = tenths(bytes, 6, async () => abort.abort());
        await request(`${cluster.node("n2").api}/v1/files/gone/${index}`, {
          method: "PUT",
          headers: { authorization: basicAuth(client.credentials), "deposito-replicas": "3" },
          body: body as never,
          signal: abort.signal,
        }).catch(() => undefined);
      };
      await client.deposit("n2", "warm", bytes, { replicas: 3 });
      await Promise.all([0, 1, 2, 3].map(upload));
      await assertNoLeftovers(cluster, sha256Of(randomBytes(1)));
      const before = new Map(nodeIds.map((node) => [node, descriptorsOf(pidOf(node))]));
      for (let round = 0; round < 2; round++) await Promise.all([0, 1, 2, 3].map((index) => upload(4 * round + index)));
      await assertNoLeftovers(cluster, sha256Of(randomBytes(1)));
      await cluster.eventually(
        "no node has more descriptors open than before",
        async () => (nodeIds.every((node) => descriptorsOf(pidOf(node)) <= (before.get(node) ?? 0)) ? true : undefined),
        () => nodeIds.map((node) => `${node}: ${before.get(node)} → ${descriptorsOf(pidOf(node))}`).join("; "),
      );
      assert.deepEqual(((await client.list("n1", { prefix: "gone/" })).json() as { records: unknown[] }).records, []);
      const blobs = [...(await cluster.allReplicasOnDisk()).values()].map((replicas) => replicas.length);
      assert.deepEqual(blobs, [1, 1, 1], "only the complete upload is stored");
      await client.remove("n1", "warm");
    },
  );

  await t.test("50 concurrent writers to one name are totally ordered, and the last write wins", async () => {
    const values = Array.from({ length: 50 }, (_, index) => `value ${index}`);
    const replies = await Promise.all(
      values.map((value, index) => client.deposit(nodeIds[index % 3] ?? "n1", "one", value)),
    );
    const records = replies.map(({ record }) => record);
    assert.equal(replies.filter(({ status }) => status === 201).length, 1);
    assert.equal(new Set(records.map(({ version }) => version)).size, 50);
    const order = records.map(({ version }, index) => ({ version, index })).toSorted((a, b) => a.version - b.version);
    assert.equal(records[order[0]?.index ?? -1]?.outcome, "created", "the lowest version created the file");
    const last = order.at(-1);
    for (const node of nodeIds) {
      assert.equal((await client.retrieve(node, "one")).bytes.toString(), values[last?.index ?? -1]);
      assert.equal((await client.record(node, "one")).record.version, last?.version);
    }
  });

  await t.test(
    "50 concurrent writers with If-None-Match: * to one name: exactly one gets 201, the others 412",
    async () => {
      const replies = await Promise.all(
        Array.from({ length: 50 }, (_, index) =>
          client.deposit(nodeIds[index % 3] ?? "n1", "first", `mine ${index}`, { ifNoneMatch: "*" }),
        ),
      );
      const winners = replies.flatMap(({ status }, index) => (status === 201 ? [index] : []));
      assert.equal(winners.length, 1);
      assert.equal(replies.filter(({ slug }) => slug === "precondition-failed").length, 49);
      for (const node of nodeIds) {
        assert.equal((await client.retrieve(node, "first")).bytes.toString(), `mine ${winners[0]}`);
      }
    },
  );

  await t.test(
    "Expect: 100-continue with the digest of the stored bytes succeeds without sending the body",
    async () => {
      const bytes = randomBytes(MiB);
      const { record } = await client.deposit("n1", "expected", bytes, { replicas: 2 });
      for (const node of nodeIds) {
        const same = await expectContinue(cluster, client, node, "expected", bytes);
        assert.deepEqual({ continued: same.continued, status: same.status }, { continued: false, status: 200 });
        assert.equal(same.record.outcome, "unchanged");
        assert.equal(same.record.version, record.version);
      }
      const other = await expectContinue(cluster, client, "n2", "expected", randomBytes(MiB));
      assert.deepEqual({ continued: other.continued, status: other.status }, { continued: true, status: 200 });
      assert.equal(other.record.outcome, "replaced");
    },
  );

  for (const how of ["kill", "pause"] as const) {
    await t.test(
      `the holder that serves a download is ${how === "kill" ? "killed" : "paused"}: the bytes are complete and correct`,
      async () => {
        const bytes = randomBytes(40 * MiB);
        const { record } = await client.deposit("n1", `download/${how}`, bytes, { replicas: 2 });
        const [source, other] = presentOf(record).map((id) => cluster.node(id));
        const coordinator = cluster.members.find((member) => member !== source && member !== other);
        assert.ok(source !== undefined && other !== undefined && coordinator !== undefined);
        // With the other holder down, the download must come from `source`.
        await other.kill();
        await cluster.waitForLeader(other);
        const { body, statusCode } = await request(`${coordinator.api}/v1/files/download/${how}`, {
          headers: { authorization: basicAuth(client.credentials) },
        });
        assert.equal(statusCode, 200);
        const parts: Buffer[] = [];
        let [received, isFaultInjected] = [0, false];
        for await (const part of body as AsyncIterable<Buffer>) {
          parts.push(part);
          received += part.length;
          if (received < 8 * MiB || isFaultInjected) continue;
          other.start();
          await cluster.waitReady();
          isFaultInjected = true;
          if (how === "kill") await source.kill();
          else source.pause();
        }
        if (how === "kill") source.start();
        else source.resume();
        assert.ok(Buffer.concat(parts).equals(bytes));
        await cluster.waitReady();
      },
    );
  }

  await t.test("deposits that chose a paused node succeed without it", async () => {
    const leader = await cluster.waitForLeader();
    const paused = cluster.members.find((member) => member !== leader);
    assert.ok(paused !== undefined);
    paused.pause();
    try {
      await Promise.all(
        Array.from({ length: 8 }, async (_, at) => {
          const bytes = randomBytes(at % 3 === 0 ? 2 * MiB : 1000);
          const replicas = at % 2 === 0 ? 2 : 3;
          const { record } = await client.deposit(leader.id, `paused/${at}`, bytes, { replicas });
          const present = presentOf(record);
          assert.equal(present.length, 2, JSON.stringify(record.placement));
          assert.ok(!present.includes(paused.id));
        }),
      );
    } finally {
      paused.resume();
    }
    await cluster.waitReady();
  });

  await t.test(
    "192 MiB are deposited and retrieved while every node stays below 300 MiB of memory",
    { skip: noProc },
    async (sub) => {
      const [sizeBytes, block] = [192 * MiB, randomBytes(MiB)];
      const hash = createHash("sha256");
      for (let at = 0; at < sizeBytes; at += block.length) hash.update(block);
      const sha256 = hash.digest("hex");
      const { record } = await client.deposit("n2", "large", repeat(block, sizeBytes), { replicas: 2 });
      assert.deepEqual({ sha256: record.sha256, size: record.size }, { sha256, size: sizeBytes });
      const { body } = await request(`${cluster.node("n2").api}/v1/files/large`, {
        headers: { authorization: basicAuth(client.credentials) },
      });
      const received = createHash("sha256");
      for await (const part of body as AsyncIterable<Buffer>) received.update(part);
      assert.equal(received.digest("hex"), sha256);
      for (const node of nodeIds) {
        const peak = Math.round(peakMemoryBytes(pidOf(node)) / MiB);
        sub.diagnostic(`${node}: at most ${peak} MiB`);
        assert.ok(peak < 300, `${node}: ${peak} MiB`);
      }
    },
  );
});

async function* repeat(block: Buffer, sizeBytes: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < sizeBytes; at += block.length) yield block;
}

/** Deposits as curl does for large bodies: waits for 100 Continue before sending the body. */
async function expectContinue(cluster: Cluster, client: ApiClient, node: string, name: string, bytes: Buffer) {
  const outgoing = httpRequest(`${cluster.node(node).api}/v1/files/${name}`, {
    method: "PUT",
    headers: {
      authorization: basicAuth(client.credentials),
      expect: "100-continue",
      "content-length": bytes.length,
      "repr-digest": `sha-256=:${createHash("sha256").update(bytes).digest("base64")}:`,
    },
  });
  let continued = false;
  outgoing.on("continue", () => {
    continued = true;
    outgoing.end(bytes);
  });
  outgoing.flushHeaders();
  const [response] = await once(outgoing, "response");
  const parts: Buffer[] = [];
  for await (const part of response as AsyncIterable<Buffer>) parts.push(part);
  outgoing.destroy();
  const record = JSON.parse(Buffer.concat(parts).toString()) as RecordBody;
  return { continued, status: (response as { readonly statusCode: number }).statusCode, record };
}
