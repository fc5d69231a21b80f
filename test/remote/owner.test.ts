import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterId } from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { newestKey, newKeyring, rotateKeyring } from "../../node/remote/format/keyring.ts";
import { readOwner, releaseOwner } from "../../node/remote/owner.ts";
import { countingBytes } from "./support/bytes.ts";
import { MemoryRemote } from "./support/memory-remote.ts";
import { checkOwner as check } from "./support/ownership.ts";

const { signal } = new AbortController();
const foreign = { code: "remote-foreign" };
const newCluster = () => ({ clusterId: systemRandom.uuid() as ClusterId, keys: newKeyring(systemRandom) });

async function claimed() {
  const [store, self] = [new MemoryRemote(), newCluster()];
  await check(store, self);
  return { store, self, object: store.objects.get("owner") as Buffer };
}

test("Owner: the stored format is fixed", async () => {
  const store = new MemoryRemote();
  // Computed from the description of the format, with Python's `cryptography` package.
  const stored =
    "AQECCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQnk2GX7hGckz2uGEQfKsl52zdBf1lDCs1owN25feM0gj6+oKDNaiD519mOs" +
    "PH+bCOUtyfbgn7R+p/+DFvUbmQzUyKqufTeO2kPdGhPHNqJfM1D0XDd3JWDKA0Xy+4BtMHUnsDNPIOTuG4BYsxCkUsKl475617VvJL6J3Gc=";
  store.objects.set("owner", Buffer.from(stored, "base64"));
  const master = { number: 258, key: countingBytes(32) };
  assert.deepEqual(await readOwner(store, master, signal), { clusterId: "c", keys: [master], hasOldForm: true });
});

test("Owner: a claim shows nothing in clear, and later checks only read", async () => {
  const { store, self, object } = await claimed();
  store.calls.length = 0;

  await check(store, self);

  assert.deepEqual(store.calls, [{ method: "get", key: "owner" }]);
  assert.ok(!object.includes(self.clusterId));
  assert.deepEqual(await readOwner(store, newestKey(self.keys), signal), self);
});

test("Owner: of two clusters that claim at once, one wins", async () => {
  const store = new MemoryRemote();
  const results = await Promise.allSettled([check(store, newCluster()), check(store, newCluster())]);
  assert.deepEqual(results.map(({ status }) => status).sort(), ["fulfilled", "rejected"]);
});

test("Owner: another cluster can neither claim, read nor release the prefix", async () => {
  const { store, self, object } = await claimed();
  const other = newCluster();

  await assert.rejects(check(store, other), foreign);
  await assert.rejects(readOwner(store, newestKey(other.keys), signal), foreign);
  await releaseOwner(store, other, signal);
  assert.equal(store.objects.get("owner"), object);

  await releaseOwner(store, self, signal);
  assert.equal(await readOwner(store, newestKey(self.keys), signal), undefined);
  await check(store, other);
});

test("Owner: a restored cluster takes over only when told to, and then the previous one is refused", async () => {
  const { store, self } = await claimed();
  const restored = { ...newCluster(), keys: self.keys };

  await assert.rejects(check(store, restored), { ...foreign, message: new RegExp(self.clusterId) });
  await check(store, { ...restored, takeOverFrom: self.clusterId });

  await assert.rejects(check(store, self), { ...foreign, message: new RegExp(restored.clusterId) });
  await releaseOwner(store, self, signal);
  assert.deepEqual(await readOwner(store, newestKey(self.keys), signal), restored);
});

test("Owner: after a rotation only the new recovery key opens all keys, even if an old object came back", async () => {
  const { store, self, object } = await claimed();
  const rotated = { ...self, keys: rotateKeyring(self.keys, systemRandom) };

  await check(store, rotated);
  store.objects.set("owner", object);
  await check(store, rotated);

  assert.deepEqual(await readOwner(store, newestKey(rotated.keys), signal), rotated);
  await assert.rejects(readOwner(store, newestKey(self.keys), signal), foreign);
});

test("Owner: the largest keyring fits", async () => {
  const [store, self] = [new MemoryRemote(), newCluster()];
  while (self.keys.length < 1000) self.keys = rotateKeyring(self.keys, systemRandom);
  await check(store, self);
  assert.equal((await readOwner(store, newestKey(self.keys), signal))?.keys.length, 1000);
});

test("Owner: a damaged object is not taken for another cluster's, and is not overwritten", async () => {
  const { store, self, object } = await claimed();
  for (const damaged of [Buffer.alloc(0), object.subarray(1), Buffer.from(object).reverse(), Buffer.alloc(1 << 20)]) {
    store.objects.set("owner", damaged);
    await assert.rejects(check(store, self), { code: "remote-damaged" });
    assert.equal(store.objects.get("owner"), damaged);
  }
});

test("Owner: a claim whose response is lost succeeds when it is repeated", async () => {
  const [store, self] = [new MemoryRemote(), newCluster()];
  store.faults.set("lost-response", 1);
  await assert.rejects(check(store, self), { code: "remote-unreachable" });
  await check(store, self);
});
