import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { ApiClient, RecordBody } from "../support/api-client.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { damage, flipBits, levelDbFiles, levelDbFolder } from "../support/disk-faults.ts";
import { blockBytes, headerBytes } from "../support/encoded-replica.ts";
import { preloading } from "../support/preloads.ts";
import { deleteReplica, flipReplicaByte, locateByDigest } from "../support/replicas-on-disk.ts";
import { seededRandom } from "../support/seeded-random.ts";
import { sha256Of } from "../support/sha256.ts";
import { openSmallDisk, whyNoSmallDisk } from "../support/small-disk.ts";

const nodeIds = ["n1", "n2", "n3"] as const;

/** Waits until each of the nodes has an intact replica with this digest again. */
async function waitRepaired(cluster: Cluster, sha256: string, nodes: readonly string[]) {
  await cluster.eventually("all replicas are intact again", async () => {
    const intact = await cluster.replicasOnDisk(sha256);
    return nodes.every((node) => intact.includes(node)) ? true : undefined;
  });
  await cluster.waitFullyReplicated();
}

/** Asserts that each node in `from` serves exactly these bytes. */
async function assertServed(client: ApiClient, name: string, bytes: Uint8Array, from: readonly string[] = nodeIds) {
  for (const node of from) {
    const reply = await client.retrieve(node, name);
    assert.equal(reply.status, 200, `${name} from ${node}: ${reply.slug}`);
    assert.ok(reply.bytes.equals(bytes), `${name} from ${node} has different bytes`);
  }
}

/** One byte offset in each part of a replica. test/storage/blobs/blob-format.test.ts covers every bit. */
const damages = (sizeBytes: number) => ({
  "its header": 40,
  "its middle": headerBytes + Math.floor(sizeBytes / 2),
  "its last checksum": headerBytes + sizeBytes + 4 * Math.ceil(sizeBytes / blockBytes) - 1,
});

test("Damaged replicas are never served, and are replaced", async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();

  for (const sizeBytes of [3000, 5 * blockBytes + 77]) {
    await t.test(`one flipped byte anywhere in a replica of ${sizeBytes} B`, async () => {
      const damagedFiles: { readonly name: string; readonly bytes: Buffer; readonly sha256: string }[] = [];
      for (const [where, offset] of Object.entries(damages(sizeBytes))) {
        const [name, bytes] = [`${sizeBytes}/${where}`, randomBytes(sizeBytes)];
        const { sha256 } = (await client.deposit("n2", name, bytes, { replicas: 3 })).record;
        flipReplicaByte(await locateByDigest(cluster.node("n1").dataDir, sha256), offset);
        assert.ok(!(await cluster.replicasOnDisk(sha256)).includes("n1"), `${where} is damaged`);
        damagedFiles.push({ name, bytes, sha256 });
      }
      // The restart clears the node's cache of recently deposited small files.
      await cluster.node("n1").restart();
      await cluster.waitReady();
      for (const { name, bytes } of damagedFiles) await assertServed(client, name, bytes, ["n1", "n1", "n3"]);
      for (const { sha256 } of damagedFiles) await waitRepaired(cluster, sha256, nodeIds);
      for (const { name, bytes } of damagedFiles) await assertServed(client, name, bytes);
    });
  }

  await t.test("a range that overlaps the damage is served correctly", async () => {
    const bytes = randomBytes(5 * blockBytes);
    const { sha256 } = (await client.deposit("n1", "range", bytes, { replicas: 3 })).record;
    flipReplicaByte(await locateByDigest(cluster.node("n1").dataDir, sha256), headerBytes + 3 * blockBytes + 5);
    for (const [start, end] of [
      [0, 99],
      [3 * blockBytes, 3 * blockBytes + 9],
      [2 * blockBytes - 1, 4 * blockBytes],
    ] as const) {
      const reply = await client.retrieve("n1", "range", { range: `bytes=${start}-${end}` });
      assert.equal(reply.status, 206);
      assert.ok(reply.bytes.equals(bytes.subarray(start, end + 1)), `${start}-${end}`);
    }
    await waitRepaired(cluster, sha256, nodeIds);
  });

  await t.test("a coordinator without a replica reads the intact one, and the damaged one is replaced", async () => {
    const bytes = randomBytes(200_000);
    const { sha256, placement } = (await client.deposit("n1", "remote", bytes, { replicas: 2 })).record;
    const holders = placement.map(({ node }) => node);
    const coordinator = nodeIds.find((node) => !holders.includes(node)) ?? "n1";
    for (const holder of holders) {
      flipReplicaByte(await locateByDigest(cluster.node(holder).dataDir, sha256), headerBytes + 100_000);
      await assertServed(client, "remote", bytes, [coordinator, coordinator, holder]);
      await waitRepaired(cluster, sha256, holders);
    }
  });

  await t.test("a replica removed by hand is replaced", async () => {
    for (const sizeBytes of [100_000, 300_000]) {
      const [name, bytes] = [`removed/${sizeBytes}`, randomBytes(sizeBytes)];
      const { sha256 } = (await client.deposit("n1", name, bytes, { replicas: 3 })).record;
      await deleteReplica(await locateByDigest(cluster.node("n2").dataDir, sha256));
      await assertServed(client, name, bytes, ["n2"]);
      await waitRepaired(cluster, sha256, nodeIds);
    }
  });

  await t.test("a truncated replica is replaced", async () => {
    for (const keptBytes of [0, 200_000]) {
      const [name, bytes] = [`cut/${keptBytes}`, randomBytes(300_000)];
      const { sha256 } = (await client.deposit("n1", name, bytes, { replicas: 3 })).record;
      truncateSync((await locateByDigest(cluster.node("n2").dataDir, sha256)).path, keptBytes);
      await assertServed(client, name, bytes, ["n2"]);
      await waitRepaired(cluster, sha256, nodeIds);
    }
  });

  await t.test(
    "if every replica is damaged, a read fails instead of returning bad bytes, and a new deposit repairs the file",
    async () => {
      const [name, bytes] = ["lost", randomBytes(2000)];
      const { sha256 } = (await client.deposit("n1", name, bytes, { replicas: 3 })).record;
      // A coordinator caches the small files that it received.
      await Promise.all(cluster.members.map((member) => member.kill()));
      for (const { dataDir } of cluster.members)
        flipReplicaByte(await locateByDigest(dataDir, sha256), headerBytes + 7);
      await cluster.start();
      for (const node of nodeIds)
        await cluster.eventually(`${node} reports the file as lost`, async () => {
          const { status, slug } = await client.retrieve(node, name);
          assert.ok(status === 410 || status === 503, `${node}: ${status} ${slug}`);
          return slug === "file-lost" || undefined;
        });
      await cluster.eventually("the record shows every replica as damaged", async () =>
        (await client.record("n2", name)).record.placement.every(({ state }) => state === "damaged") ? true : undefined,
      );
      const again = await client.deposit("n2", name, bytes, { replicas: 3 });
      assert.equal(again.status, 200, again.bytes.toString());
      await assertServed(client, name, bytes);
      await client.remove("n1", name);
    },
  );

  await t.test(
    "damage near the end of every replica aborts the download, and the bytes before it are correct",
    async () => {
      const bytes = randomBytes(80 * blockBytes);
      const { sha256 } = (await client.deposit("n1", "late", bytes, { replicas: 3 })).record;
      for (const { dataDir } of cluster.members)
        flipReplicaByte(await locateByDigest(dataDir, sha256), headerBytes + 70 * blockBytes);
      await assert.rejects(client.retrieve("n1", "late").then(({ status }) => assert.notEqual(status, 503)));
      const head = await client.retrieve("n2", "late", { range: `bytes=0-${60 * blockBytes - 1}` });
      if (head.status === 206) assert.ok(head.bytes.equals(bytes.subarray(0, 60 * blockBytes)));
      else assert.ok([410, 503].includes(head.status), `${head.status}`);
      await client.remove("n1", "late");
    },
  );
});

/** Acknowledged files with their bytes. */
class Deposited {
  readonly #client: ApiClient;
  readonly #files = new Map<string, Buffer>();
  constructor(client: ApiClient) {
    this.#client = client;
  }
  async add(through: string, count: number, replicas: number): Promise<readonly RecordBody[]> {
    const deposits = Array.from({ length: count }, async () => {
      const [name, bytes] = [`d/${this.#files.size}`, randomBytes(1500)];
      this.#files.set(name, bytes);
      return (await this.#client.deposit(through, name, bytes, { replicas })).record;
    });
    return await Promise.all(deposits);
  }
  /** Asserts that `node` serves every file, and lists the same records as `other`. */
  async assertAll(node: string, other: string): Promise<void> {
    for (const [name, bytes] of this.#files) await assertServed(this.#client, name, bytes, [node]);
    const [here, there] = [
      await this.#client.list(node, { limit: 1000 }),
      await this.#client.list(other, { limit: 1000 }),
    ];
    assert.equal(here.status, 200);
    assert.deepEqual(withoutHealth(here.json()), withoutHealth(there.json()));
  }
}

/** Drops the health fields, because two nodes do not notice at the same moment that a third is down. */
function withoutHealth(list: unknown): unknown {
  const { records } = list as {
    readonly records: readonly (RecordBody & { readonly state?: string; readonly remedy?: string })[];
  };
  return records.map(({ placement: _, state: __, remedy: ___, ...record }) => record);
}

/** Kills the node, deposits through the others, damages the node's data with `act`, and restarts it. */
async function damageAndRestart(
  cluster: Cluster,
  member: ClusterMember,
  files: Deposited,
  act: () => void,
): Promise<void> {
  await member.kill();
  const other = nodeIds.find((id) => id !== member.id) ?? "n1";
  await cluster.waitForLeader(member);
  await files.add(other, 4, 2);
  act();
  member.start();
  await cluster.waitReady();
  await files.assertAll(member.id, other);
}

/** Asserts that the node counts towards a majority again, by depositing while another node is down. */
async function assertVotes(cluster: Cluster, member: ClusterMember, files: Deposited): Promise<void> {
  const third = cluster.members.find((other) => other !== member && other.id !== "n1") ?? cluster.node("n1");
  await third.kill();
  try {
    await cluster.waitForLeader(third);
    await files.add(member.id, 2, 2);
    await files.assertAll(member.id, member.id);
  } finally {
    third.start();
    await cluster.waitReady();
  }
}

test("A node with damaged metadata recovers from its peers and serves no wrong data", async (t) => {
  const cluster = await startCluster(t);
  const client = await cluster.registerClient();
  const files = new Deposited(client);
  await files.add("n1", 30, 3);
  const member = cluster.node("n3");

  for (const kind of ["catalog", "log"] as const) {
    await t.test(`CURRENT of the ${kind} is empty`, async () => {
      await damageAndRestart(cluster, member, files, () =>
        writeFileSync(join(levelDbFolder(member.dataDir, kind), "CURRENT"), ""),
      );
      await assertVotes(cluster, member, files);
    });
  }

  await t.test("bits flipped in tables, write-ahead logs and manifests", async (sub) => {
    const random = seededRandom(3);
    await damageAndRestart(cluster, member, files, () => {
      for (const kind of ["log", "catalog"] as const) {
        const flipped = flipBits(levelDbFiles(levelDbFolder(member.dataDir, kind)), 3, random);
        for (const where of flipped) sub.diagnostic(where.slice(member.dataDir.length));
      }
    });
  });

  await t.test("one slot of the hard-state file is damaged", async () => {
    for (const offset of [100, 4096 + 100]) {
      await damageAndRestart(cluster, member, files, () => damage(join(member.dataDir, "hard-state"), offset));
    }
    await assertVotes(cluster, member, files);
  });

  await t.test(
    "both slots of the hard-state file and its spare are damaged: the node refuses to start, and the others keep serving",
    async () => {
      await member.kill();
      for (const offset of [100, 4096 + 100]) damage(join(member.dataDir, "hard-state"), offset);
      damage(join(member.dataDir, "lock", "spare-hard-state"), 100);
      member.start();
      member.expectExit();
      const { code } = await member.exited;
      assert.equal(code, 1);
      assert.equal(member.stderr.split("\n").length, 1, member.stderr);
      assert.match(member.stderr, /^deposito: .*hard-state/);
      await files.add("n1", 2, 2);
      await files.assertAll("n1", "n2");
    },
  );
});

const skip = await whyNoSmallDisk();

test("A full disk stops at most one node: the cluster keeps serving and loses nothing", {
  skip,
}, async (t: TestContext) => {
  const disks = new Map([
    ["n2", await openSmallDisk(64)],
    ["n3", await openSmallDisk(64)],
  ]);
  const diskOf = (id: string) => disks.get(id) ?? assert.fail(id);
  const cluster = await startCluster(t, {
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, dataDir: disks.get(node.id)?.path ?? node.dataDir })),
    environment: preloading("no-late-calls"),
  });
  t.after(() => Promise.all([...disks.values()].map((disk) => disk.close())));
  const client = await cluster.registerClient();
  const member = cluster.node("n3");
  member.expectExit();
  const acknowledged = new Map<string, Buffer>();
  let count = 0;
  /** Deposits a new file. Returns its record, the refusal's status and slug, or "no answer" if the node exited. */
  const deposit = async (replicas: number, through: readonly string[] = nodeIds) => {
    const [name, bytes] = [`f${count++}`, randomBytes(100_000)];
    const node = through[count % through.length] ?? "n1";
    const reply = await client.deposit(node, name, bytes, { replicas }).catch(() => undefined);
    if (reply === undefined) return "no answer";
    if (reply.status !== 201) return `${reply.status} ${reply.slug}`;
    acknowledged.set(name, bytes);
    return reply.record;
  };
  const presentOf = (result: string | RecordBody) =>
    typeof result === "string" ? result : result.placement.filter(({ state }) => state === "present").length;
  /** Free space is measured once a second, and writes until then could use up the rest. */
  const waitReportsFull = (id: string) =>
    cluster.eventually(`${id} reports that its disk is nearly full`, async () => {
      const local = (await cluster.statusOf(cluster.node(id)))?.nodes.find((node) => node.id === id);
      return local !== undefined && local.freeBytes !== null && local.freeBytes < 1 << 20 ? true : undefined;
    });
  for (let index = 0; index < 12; index++) assert.equal(presentOf(await deposit(3)), 3);

  await t.test(
    "below minFreeBytes a node accepts no new replicas, which stay missing until there is free space",
    async () => {
      diskOf("n3").fill(512 << 10);
      await waitReportsFull("n3");
      await cluster.eventually("n3 accepts no replicas", async () =>
        presentOf(await deposit(3)) === 2 ? true : undefined,
      );
      for (let index = 0; index < 6; index++) assert.equal(presentOf(await deposit(2)), 2);
      assert.ok(member.isRunning);
    },
  );

  await t.test("the full node still serves reads and removals", async () => {
    const [[name, bytes] = assert.fail("nothing was acknowledged")] = acknowledged;
    assert.ok((await client.retrieve("n3", name)).bytes.equals(bytes));
    assert.equal((await client.remove("n3", name)).status, 204);
    acknowledged.delete(name);
    const digest = sha256Of(bytes);
    await cluster.eventually("the file's replicas are deleted from every disk", async () =>
      (await cluster.replicasOnDisk(digest)).length === 0 ? true : undefined,
    );
  });

  await t.test("if too few nodes have free space, the response is 507 and nothing is stored", async () => {
    diskOf("n2").fill(512 << 10);
    await waitReportsFull("n2");
    await cluster.eventually("a deposit is refused for lack of space", async () =>
      (await deposit(3)) === "507 not-enough-space" ? true : undefined,
    );
    assert.equal((await client.record("n1", `f${count - 1}`)).slug, "file-not-found");
    assert.equal(presentOf(await deposit(1)), 1);
    diskOf("n2").free();
    // Each coordinator learns of the free space separately.
    for (const coordinator of nodeIds)
      await cluster.eventually(`${coordinator} places replicas on n2 again`, async () =>
        presentOf(await deposit(3, [coordinator])) === 2 ? true : undefined,
      );
  });

  await t.test("a node with no free space at all exits, and the others keep serving", async (sub) => {
    await cluster.eventually("n3 has exited", async () => {
      diskOf("n3").fill(0); // refill each time, because LevelDB frees space when it compacts
      const result = await deposit(2);
      if (typeof result === "string") assert.match(result, /^(no answer|503 |507 )/);
      return member.isRunning ? undefined : true;
    });
    assert.equal((await member.exited).code, 1);
    sub.diagnostic(member.logLines(1).join("").slice(0, 300));
    await cluster.waitForLeader(member);
    for (let index = 0; index < 6; index++) assert.equal(presentOf(await deposit(2, ["n1", "n2"])), 2);
  });

  await t.test(
    "starting the node on the full disk does no harm; with free space it rejoins and its replicas are repaired",
    async (sub) => {
      member.start();
      for (let index = 0; index < 6; index++) assert.equal(presentOf(await deposit(2, ["n1", "n2"])), 2);
      sub.diagnostic(member.isRunning ? "n3 is running" : `n3 exited: ${member.stderr}`);
      diskOf("n3").free();
      await member.restart();
      await cluster.waitReady();
      await cluster.waitFullyReplicated();
      sub.diagnostic(`${acknowledged.size} acknowledged`);
      for (const [name, bytes] of acknowledged) await assertServed(client, name, bytes);
      assert.equal(presentOf(await deposit(3)), 3);
    },
  );
});
