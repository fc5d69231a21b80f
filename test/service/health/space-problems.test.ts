/** What runs out or wears out is listed, and the advised step ends it. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ownEntries } from "../../../client/base/follow-moves.ts";
import { problemText, stepText } from "../../../client/display/problems/texts.ts";
import { grantOf } from "../../support/grants.ts";
import { InProcessCluster, minFreeBytes, someBytes } from "../../support/in-process-cluster.ts";

const dayMs = 86_400_000;
const noSpace = { code: "not-enough-space" };

/** Has an application's key, and one version in the trash. */
async function start(options: Parameters<typeof InProcessCluster.start>[0] = { nodes: 1 }) {
  const cluster = await InProcessCluster.start(options);
  const { service, replication } = cluster.node(0);
  await service.rules.set(cluster.grant, "", { restorableMs: 1e10 });
  for (const fill of "12") await cluster.deposit(0, "notes", Buffer.alloc(100, fill));
  const addKey = async (endsAt?: number) =>
    (await service.addKey(cluster.grant, { label: undefined, can: "write", folder: "in/", endsAt })).key.keyId;
  const keyId = await addKey();
  const observer = cluster.node(options.nodes - 1).service;
  const problems = async (codes: RegExp) => {
    await observer.refreshLocalFacts();
    const found = (await observer.clusterStatus()).problems.filter(({ code }) => codes.test(code));
    for (const language of ["en", "pt"] as const)
      for (const each of found)
        for (const text of [problemText(each, language), ...each.steps.map((step) => stepText(step, language))])
          assert.doesNotMatch(text, /^\S*$|undefined|NaN/);
    return found;
  };
  let files = 0;
  return {
    cluster,
    service,
    keyId,
    addKey,
    problems,
    listed: async (codes: RegExp) =>
      (await problems(codes))
        .map(({ code, severity, isNotified }) => `${isNotified ? "notified" : severity} ${code}`)
        .join(),
    put: (sizeBytes: number, overrides = {}) =>
      cluster.deposit(0, `in/${files++}`, someBytes(sizeBytes), {
        grant: grantOf(replication.catalog, keyId),
        ...overrides,
      }),
    purge: () => service.versions.purgeFolder({ grant: cluster.grant, prefix: "", after: undefined, ownEntries }),
    /** Of a disk of 100 MB, whose reserve is 6 MB. */
    leave(usableBytes: number, nodes = cluster.ids) {
      for (const id of nodes) {
        cluster.freeBytes.set(id, minFreeBytes + usableBytes);
        cluster.statusOverrides.set(id, { bytes: 1e8 - minFreeBytes - usableBytes, totalBytes: 1e8 });
      }
    },
  };
}

for (const body of ["declared", "chunked"])
  test(`Space: a ${body} file that the reserve refuses is a warning, until the trash is purged`, async () => {
    const { leave, listed, problems, put, purge } = await start();
    leave(6_100_000);
    assert.equal(await listed(/refused|full/), "");
    await assert.rejects(put(200_000, body === "chunked" ? { declaredBytes: undefined } : {}), noSpace);
    assert.equal(await listed(/refused|full/), "warning uploads-refused");
    assert.equal((await problems(/refused/))[0]?.steps[1]?.code, "purge-versions");
    await purge();
    assert.equal(await listed(/refused|full/), "");
    await put(200_000);
  });

test("Space: another node names the disk that refuses, until that has clearly more room", async () => {
  const { cluster, leave, listed, problems, put } = await start({ nodes: 3 });
  const full = [cluster.node(1).id];
  leave(6_100_000, full);
  await assert.rejects(put(200_000, { replicas: 3 }), noSpace);
  assert.deepEqual((await problems(/refused/))[0]?.steps[0], {
    code: "free-space",
    values: { nodes: full },
    reversible: true,
  });
  leave(6_300_000, full);
  assert.equal(await listed(/refused/), "warning uploads-refused");
  leave(7_000_000, full);
  assert.equal(await listed(/refused/), "");
  await put(200_000, { replicas: 3 });
});

test("Space: the reserve is a warning before any upload, but not without a key that it stops", async () => {
  const { cluster, service, keyId, leave, listed } = await start();
  leave(5_500_000);
  assert.equal(await listed(/refused|full/), "warning uploads-refused");
  await service.removeKey(cluster.grant, keyId);
  assert.equal(await listed(/refused|full/), "");
});

test("Space: a file too large for a half-empty disk fails no check, and is forgotten after two days", async () => {
  const { cluster, leave, listed, problems, put } = await start();
  leave(50_000_000);
  await assert.rejects(put(1, { declaredBytes: 60_000_000 }), noSpace);
  assert.equal(await listed(/refused/), "notified uploads-refused");
  assert.equal((await problems(/refused/))[0]?.steps.length, 1);
  cluster.clock.advance(2 * dayMs);
  assert.equal(await listed(/refused/), "");
});

test("Space: filling bytes and inodes are notified from 85 %, and until they are below 82 %", async () => {
  const { cluster, leave, listed } = await start();
  const { id } = cluster.node(0);
  const seen = [];
  for (const percent of [84, 85, 82, 81, 84]) {
    leave((100 - percent) * 1e6);
    cluster.statusOverrides.set(id, { ...cluster.statusOverrides.get(id), inodesPercent: percent });
    seen.push(await listed(/disk|inodes/));
  }
  const both = "notified disk-filling,notified inodes-low";
  assert.deepEqual(seen, ["", both, both, "", ""]);
});

for (const kind of ["bucket", "client"])
  test(`Quotas: a ${kind}'s quota is notified as it fills and when it refuses, until it is raised as advised`, async () => {
    const { cluster, service, listed, problems, put } = await start();
    const setQuota = (quotaBytes: number) =>
      kind === "bucket"
        ? service.buckets.set(cluster.grant, "in/", { quotaBytes })
        : service.editClient(cluster.client, { quotaBytes });
    await put(8000);
    await setQuota(10_000);
    assert.equal(await listed(/quota/), "");
    await put(1000);
    assert.equal(await listed(/quota/), "notified quota-filling");
    // One byte too many. The client also has the notes and their trash.
    const sizeBytes = kind === "bucket" ? 1001 : 801;
    await assert.rejects(put(sizeBytes), noSpace);
    assert.equal(await listed(/quota|refused/), "notified quota-too-small");
    await put(sizeBytes - 1);
    assert.equal(await listed(/quota|refused/), "notified quota-full");
    await setQuota(Number((await problems(/quota/))[0]?.steps[0]?.values["quotaBytes"]));
    assert.equal(await listed(/quota/), "");
    await put(sizeBytes);
  });

test("Quotas: a file that is larger than the whole quota does not make an empty bucket full", async () => {
  const { cluster, service, listed, problems, put } = await start();
  await service.buckets.set(cluster.grant, "in/", { quotaBytes: 1000 });
  await assert.rejects(put(2000), noSpace);
  assert.equal(await listed(/quota/), "notified quota-too-small");
  assert.deepEqual(
    (await problems(/quota/))[0]?.steps.map(({ code }) => code),
    ["raise-quota"],
  );
  await put(1000);
  assert.equal(await listed(/quota/), "notified quota-full");
});

test("Keys: the end of a lasting key in use is notified, until the key is removed", async () => {
  const { cluster, service, addKey, listed } = await start();
  const at = cluster.clock.wallMs();
  const [lasting, brief] = [await addKey(at + 8 * dayMs), await addKey(at + 7 * dayMs)];
  await addKey(at + 8 * dayMs);
  await cluster
    .node(0)
    .replication.propose({ type: "note-uses", uses: [lasting, brief].map((keyId) => ({ keyId, at })) });
  const seen = [];
  for (const days of [5, 1, 2]) {
    cluster.clock.advance(days * dayMs);
    seen.push(await listed(/^key/));
  }
  assert.deepEqual(seen, ["", "notified key-expiring", "notified key-expired"]);
  await service.removeKey(cluster.grant, lasting);
  assert.equal(await listed(/^key/), "");
});

test("Allowances: an idle node does not read them again", async () => {
  const { service, listed } = await start();
  const read = () => listed(/quota/).then(async () => (await service.clusterStatus()).allowances);
  assert.equal(await read(), await read());
});

test("Damage: a replica that a read finds lost stays listed after its repair", async () => {
  const { cluster, listed } = await start({ nodes: 2, reconciling: true });
  const { record } = await cluster.deposit(0, "photo", someBytes(1000));
  await cluster.node(0).holder.discard([record.blob.blobId]);
  await cluster.retrieve(0, "photo");
  await cluster.until(
    async () => (await listed(/damages|^files/)) === "notified disk-damages-files",
    "only the disk is listed",
  );
});
