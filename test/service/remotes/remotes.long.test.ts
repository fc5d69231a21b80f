import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { ClusterId } from "../../../node/base/ids.ts";
import { readRemote } from "../../../node/catalog/remotes/read-remotes.ts";
import { parseRecoveryKey } from "../../../node/remote/format/recovery-key.ts";
import { readOwner } from "../../../node/remote/owner.ts";
import type { RemoteStoreSettings } from "../../../node/remote/types.ts";
import { MemoryRemote, type RemoteCall } from "../../remote/support/memory-remote.ts";
import { checkOwner } from "../../remote/support/ownership.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const { signal } = new AbortController();
const offsite = {
  name: "offsite",
  url: "http://store.test",
  bucket: "bucket",
  prefix: "one/",
  credentials: { accessKeyId: "the-key-id", secretAccessKey: "the-secret" },
};

async function start(options: Partial<Parameters<typeof InProcessCluster.start>[0]> = {}) {
  const cluster = await InProcessCluster.start({ nodes: 2, ...options });
  return { cluster, store: cluster.remote, remotes: cluster.node(0).service.remotes };
}

function refuse(store: MemoryRemote, isRefused: (call: RemoteCall) => boolean): void {
  store.beforeCall = (call) => {
    if (isRefused(call)) throw new DepositoError("remote-refused", "AccessDenied");
  };
}

test("Remotes: adding leaves only a mark and the owner object, which the recovery key opens, and seals the credentials", async () => {
  const { store, remotes } = await start();
  const { record, recoveryKey } = await remotes.add(offsite);
  assert.match([...store.objects.keys()].join(), /^owner,marks\/[^,]*$/);
  assert.ok(await readOwner(store, parseRecoveryKey(recoveryKey), signal));
  assert.doesNotMatch(Buffer.from(record.sealedCredentials).toString("latin1"), /the-secret|the-key-id/);
  assert.equal(remotes.resolve("OFFSITE"), record.id);
});

test("Remotes: a failed trial names its step and cause, adds nothing, and does not block the next one", async () => {
  const { store, remotes } = await start();
  refuse(store, ({ method }) => method === "delete");
  await assert.rejects(remotes.add(offsite), {
    code: "remote-unusable",
    message: /^cannot delete the test object probe-\S+ \(which needs s3:DeleteObject\): AccessDenied$/,
  });
  refuse(store, ({ method, key }) => method === "put" && key === "owner");
  await assert.rejects(remotes.add(offsite), { message: "cannot claim the prefix: AccessDenied" });
  assert.deepEqual(await remotes.list(), []);
  store.beforeCall = undefined;
  await remotes.add(offsite);
});

test("Remotes: a store that ignores ranges, or never responds, is refused", async () => {
  const { cluster, store, remotes } = await start();
  const get = store.get.bind(store);
  store.get = (key, _range, signal) => get(key, undefined, signal);
  await assert.rejects(remotes.add(offsite), { message: /^cannot read a range of the test object/ });
  store.beforeCall = (_call, signal) => {
    cluster.clock.advance(20_000);
    signal.throwIfAborted();
  };
  await assert.rejects(remotes.add(offsite), { message: /^cannot list .*did not respond within 20 s/ });
});

test("Remotes: a prefix of another cluster, of another remote, or with other objects is refused", async () => {
  const { store, remotes } = await start();
  store.objects.set("holiday.jpg", Buffer.from("somebody's"));
  await assert.rejects(remotes.add(offsite), { message: /other objects, such as "holiday.jpg"/ });
  store.objects.clear();
  await remotes.add(offsite);
  for (const prefix of ["one/", "one/data/", ""])
    await assert.rejects(remotes.add({ ...offsite, name: "second", prefix }), { message: /overlaps .* offsite/ });
  const other = await start({ remoteStore: () => store });
  await assert.rejects(other.remotes.add(offsite), {
    code: "remote-unusable",
    message: /another cluster.*deposito restore/,
  });
  assert.match([...store.objects.keys()].join(), /^owner,marks\/[^,]*$/);
});

test("Remotes: a bucket of the cluster itself is refused, whatever its address", async () => {
  const { cluster, store, remotes } = await start();
  store.beforeCall = async ({ method, key }) => {
    if (method === "put") await cluster.deposit(0, `bucket/one/${key}`, Buffer.from("the test object"));
  };
  const credentials = { accessKeyId: cluster.client, secretAccessKey: cluster.secret };
  await assert.rejects(remotes.add({ ...offsite, credentials }), { message: /this cluster itself/ });
  assert.equal(store.objects.size, 0);
});

test("Remotes: a name must differ from remotes, nodes and storage classes, ignoring case", async () => {
  const { remotes } = await start();
  await remotes.add(offsite);
  for (const name of ["OffSite", "N1", "None", "STANDARD", "glacier"])
    await assert.rejects(remotes.add({ ...offsite, name, prefix: "two/" }), { code: "name-taken" }, name);
});

test("Remotes: a retry on any node gets the same recovery key, even a concurrent one, and no other request does", async () => {
  const { cluster, remotes } = await start();
  const context = { key: randomUUID() };
  const add = (at: number) => cluster.node(at).service.remotes.add(offsite, context);
  const keys = [...(await Promise.all([add(0), add(1)])), await add(1)].map(({ recoveryKey }) => recoveryKey);
  assert.equal(new Set(keys).size, 1);
  await assert.rejects(remotes.add(offsite, { key: randomUUID() }), { code: "name-taken" });
});

test("Remotes: new credentials are stored only if they work, and a full store can get them", async () => {
  const store = new MemoryRemote();
  const refusing = new MemoryRemote();
  refusing.faults.set("refusing", 1);
  const { remotes } = await start({
    remoteStore: ({ credentials }) => (credentials.accessKeyId === "bad" ? refusing : store),
  });
  await remotes.add(offsite);
  const [{ record } = assert.fail()] = await remotes.list();
  const change = (accessKeyId: string) =>
    remotes.set("offsite", { credentials: { accessKeyId, secretAccessKey: "s" } });
  await assert.rejects(change("bad"), { code: "remote-unusable" });
  assert.deepEqual((await remotes.list())[0]?.record, record);
  store.faults.set("full", 1);
  assert.notDeepEqual((await change("good")).record.sealedCredentials, record.sealedCredentials);
});

test("Remotes: a new address must lead to the remote's objects", async () => {
  const [first, second] = [new MemoryRemote(), new MemoryRemote()];
  const { remotes } = await start({ remoteStore: ({ url }) => (url === offsite.url ? first : second) });
  await remotes.add(offsite);
  const address = { url: "http://other.test", bucket: "moved", prefix: "" };
  await assert.rejects(remotes.set("offsite", { address }), { message: /objects are not at this address/ });
  for (const [key, bytes] of first.objects) second.objects.set(key, bytes);
  assert.partialDeepStrictEqual((await remotes.set("offsite", { address })).record, address);
});

test("Remotes: a rotation replaces the recovery key once, and returns it even if the store then fails", async () => {
  const { store, remotes } = await start();
  const added = await remotes.add(offsite);
  const context = { key: randomUUID() };
  refuse(store, ({ method, key }) => method === "put" && key === "owner");
  const first = (await remotes.set("offsite", { rotateKey: true }, context)).rotation;
  assert.equal(first?.needsOldKey, true);
  store.beforeCall = undefined;
  const retried = (await remotes.set("offsite", { rotateKey: true }, context)).rotation;
  assert.deepEqual(retried, { recoveryKey: first.recoveryKey });
  assert.equal((await readOwner(store, parseRecoveryKey(first.recoveryKey), signal))?.keys.length, 2);
  await assert.rejects(readOwner(store, parseRecoveryKey(added.recoveryKey), signal), { code: "remote-foreign" });
});

test("Remotes: a repeated request never gets a recovery key that a later request made", async () => {
  const { remotes } = await start();
  const [adding, rotating] = [{ key: randomUUID() }, { key: randomUUID() }];
  await remotes.add(offsite, adding);
  await remotes.set("offsite", { rotateKey: true }, rotating);
  await remotes.set("offsite", { rotateKey: true });
  await assert.rejects(remotes.add(offsite, adding), { message: /has changed since/ });
  await assert.rejects(remotes.set("offsite", { rotateKey: true }, rotating), { message: /has changed since/ });
});

test("Remotes: only the owner rotates the key, and a take-over happens once", async () => {
  const { cluster, store, remotes } = await start();
  const { record, recoveryKey } = await remotes.add(offsite);
  const owner = async () => (await readOwner(store, parseRecoveryKey(recoveryKey), signal)) ?? assert.fail("no owner");
  const own = await owner();
  const other = { clusterId: randomUUID() as ClusterId, keys: own.keys, takeOverFrom: own.clusterId };
  await checkOwner(store, other);
  await assert.rejects(remotes.set("offsite", { rotateKey: true }), { message: /another cluster owns/ });
  await remotes.set("offsite", { takeOver: true });
  assert.equal((await owner()).clusterId, own.clusterId);
  await checkOwner(store, other);
  const { takeOverFrom } = readRemote(cluster.node(0).replication.catalog, record.id) ?? assert.fail("no remote");
  await assert.rejects(checkOwner(store, { ...own, takeOverFrom }), { code: "remote-foreign" });
});

test("Remotes: the addressing style and the CA certificate reach the store, and stay until they are changed", async () => {
  const store = new MemoryRemote();
  let latest: RemoteStoreSettings | undefined;
  const remoteStore = (settings: RemoteStoreSettings) => {
    latest = settings;
    return store;
  };
  const { remotes } = await start({ remoteStore });
  const connection = { addressing: "virtual-host", caCertificate: "a certificate" } as const;
  await assert.rejects(remotes.add({ ...offsite, ...connection }), { message: /needs an https address/ });
  await remotes.add({ ...offsite, ...connection, url: "https://store.test" });
  assert.partialDeepStrictEqual((await remotes.set("offsite", { region: "eu-west-1" })).record, connection);
  assert.partialDeepStrictEqual(latest, { ...connection, region: "eu-west-1" });
  assert.equal((await remotes.set("offsite", { caCertificate: "" })).record.caCertificate, undefined);
  assert.equal(latest?.caCertificate, undefined);
});

test("Remotes: a prefix inside another cluster's is refused, unless the key may not look there", async () => {
  const [outer, inner] = [new MemoryRemote(), new MemoryRemote()];
  outer.objects.set("owner", Buffer.from("another cluster"));
  const { remotes } = await start({ remoteStore: ({ prefix }) => (prefix === "one/" ? outer : inner) });
  const nested = { ...offsite, prefix: "one/data/more/" };
  await assert.rejects(remotes.add(nested), { message: /uses bucket\/one\/: choose a prefix outside it/ });
  refuse(outer, () => true);
  assert.equal((await remotes.add(nested)).record.prefix, nested.prefix);
});
