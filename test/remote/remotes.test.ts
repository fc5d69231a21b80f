import assert from "node:assert/strict";
import { test } from "node:test";
import { systemRandom } from "../../node/base/random-source.ts";
import { newKeyring } from "../../node/remote/format/keyring.ts";
import type { RemoteRow, Remotes } from "../../node/remote/remotes.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { MemoryRemote } from "./support/memory-remote.ts";
import { MemoryMarkLog } from "./support/ownership.ts";
import { createTestRemotes } from "./support/test-remotes.ts";

const { signal } = new AbortController();
const credentials = { accessKeyId: "id", secretAccessKey: "secret" };

async function rowOf(remotes: Remotes): Promise<RemoteRow> {
  const secrets = await remotes.secrets();
  return {
    id: 7,
    name: "offsite",
    url: "http://store.test",
    bucket: "bucket",
    prefix: "",
    region: "us-east-1",
    sealedCredentials: secrets.sealCredentials(credentials),
    sealedKeys: secrets.sealKeys(newKeyring(systemRandom)),
    settings: {},
  };
}

test("Remotes: a connection is reused until the address or the credentials change, and is then closed", async () => {
  const events: string[] = [];
  const remotes = createTestRemotes({
    connect: async ({ credentials: { accessKeyId } }) => {
      events.push(`open ${accessKeyId}`);
      return Object.assign(new MemoryRemote(), { close: async () => void events.push(`close ${accessKeyId}`) });
    },
  });
  const row = await rowOf(remotes);
  const sealedCredentials = (await remotes.secrets()).sealCredentials({ ...credentials, accessKeyId: "new" });

  await Promise.all([remotes.open(row), remotes.open({ ...row, settings: { maxBytesPerSecond: 1 } })]);
  await remotes.open({ ...row, sealedCredentials });
  remotes.close();

  await assert.rejects(remotes.open(row), /stopping/);
  assert.deepEqual(events, ["open id", "close id", "open new", "close new"]);
});

test("Remotes: secrets open during a rotation of the cluster secret, and afterwards only if resealed", async () => {
  const connect = async () => new MemoryRemote();
  const row = await rowOf(createTestRemotes({ connect, secret: "old" }));
  const during = createTestRemotes({ connect, secret: "new", otherSecret: "old" });
  const after = createTestRemotes({ connect, secret: "new" });
  const resealed = { ...row, ...(await during.secrets()).reseal(row) };

  await assert.rejects(after.open(row), { code: "remote-refused", message: /DEPOSITO_OTHER_SECRET/ });
  assert.equal(after.states()[0]?.failure, "remote-refused");
  assert.deepEqual((await after.open(resealed)).keys, (await during.open(row)).keys);
  assert.equal((await after.secrets()).reseal(resealed), undefined);
});

test("Remotes: one that has not answered yet has no state", async () => {
  const remotes = createTestRemotes({ connect: async () => new MemoryRemote() });
  const { store } = await remotes.open(await rowOf(remotes));
  assert.deepEqual(remotes.states(), []);
  await store.list("", undefined, signal);
  assert.deepEqual(remotes.states(), [{ id: 7, failure: undefined, lastError: undefined, backupCurrentAt: 0 }]);
});

test("Remotes: a check of the owner is cached on request, and another owner is reported until it is gone", async () => {
  const [store, clock] = [new MemoryRemote(), new ManualClock()];
  const remotes = createTestRemotes({ connect: async () => store, clock });
  const others = createTestRemotes({ connect: async () => store });
  const [remote, other] = [await remotes.open(await rowOf(remotes)), await others.open(await rowOf(others))];
  const log = new MemoryMarkLog();
  await remote.requireOwner(log, signal);
  store.objects.clear();
  await other.requireOwner(new MemoryMarkLog(), signal);

  await remote.requireOwner(log, signal, 1000);
  clock.advance(1000);
  await assert.rejects(remote.requireOwner(log, signal, 1000), { code: "remote-foreign" });
  await remote.store.list("", undefined, signal);
  assert.equal(remotes.states()[0]?.failure, "remote-foreign");

  await other.releaseOwner(signal);
  await remote.takeOver(log, signal);
  assert.equal(remotes.states()[0]?.failure, undefined);
});
