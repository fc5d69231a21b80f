import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, test } from "node:test";
import { visitFolder } from "../../../client/base/folder-links.ts";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { nodeOfUpload, type UploadId } from "../../../node/base/ids.ts";
import type { Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import { readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { readMember } from "../../../node/catalog/tables/read-rows.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import type { UploadState } from "../../../node/storage/uploads/upload-holder.ts";
import type { UploadInfo } from "../../../node/storage/uploads/upload-record.ts";
import { flipByte } from "../../storage/test-disks.ts";
import {
  chunksOf,
  InProcessCluster,
  minFreeBytes,
  noPreconditions,
  someBytes,
} from "../../support/in-process-cluster.ts";
import { replicasIn } from "../../support/replicas-on-disk.ts";
import { sha256Of } from "../../support/sha256.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });
afterEach(() => {
  cluster.onCall = () => undefined;
  cluster.freeBytes.clear();
  for (const at of [0, 1, 2]) cluster.bringUp(at);
  for (const { replication } of cluster.nodes) replication.intercept = (_, propose) => propose();
});

const createOnly: Preconditions = { ifMatch: undefined, ifNoneMatch: { type: "any" } };

function create(at: number, name: string, sizeBytes: number, more: Partial<UploadInfo> = {}): Promise<UploadState> {
  return cluster.uploadsAt(at).create({
    clientId: cluster.client,
    name: parseFileName(name),
    sizeBytes,
    sha256: undefined,
    contentType: undefined,
    replicas: undefined,
    preconditions: noPreconditions,
    metadata: "",
    ...more,
  });
}

function keyOf({ uploadId }: UploadState): { clientId: typeof cluster.client; uploadId: UploadId } {
  return { clientId: cluster.client, uploadId: uploadId as UploadId };
}

function append(at: number, upload: UploadState, offset: number, bytes: Uint8Array): Promise<UploadState> {
  const part = { offset, checksum: undefined, bytes: chunksOf(bytes) };
  return cluster.uploadsAt(at).append(keyOf(upload), part);
}

test("Upload: starts on one node, continues on any other, and finishes as a deposit", async () => {
  const bytes = someBytes(500_000);
  const upload = await create(0, "anywhere", bytes.length, { replicas: 3 });
  assert.equal(nodeOfUpload(keyOf(upload).uploadId), cluster.ids[0]);
  assert.equal((await append(1, upload, 0, bytes.subarray(0, 200_000))).offset, 200_000);
  assert.equal((await cluster.uploadsAt(2).status(keyOf(upload))).offset, 200_000);
  const { end, offset } = await append(2, upload, 200_000, bytes.subarray(200_000));
  assert.deepEqual([end?.type, offset], ["deposited", bytes.length]);
  const record = await cluster.record(1, "anywhere");
  assert.deepEqual(
    record.holders.map(({ state }) => state),
    ["present", "present", "present"],
  );
  assert.ok(bytes.equals(await cluster.retrieve(1, "anywhere")));
});

test("Upload: the node that holds the upload hard-links it into its replica, and the other nodes write theirs", async () => {
  const bytes = someBytes(500_000);
  await append(0, await create(0, "linked", bytes.length, { replicas: 3 }), 0, bytes);
  const { blobId } = (await cluster.record(0, "linked")).blob;
  const replicas = await Promise.all(
    cluster.nodes.map(async ({ dataDir }) => (await replicasIn(dataDir)).find((each) => each.blobId === blobId)),
  );
  assert.deepEqual(
    replicas.map((replica) => [replica?.intact, (replica?.location.lengthBytes ?? 0) < 1000]),
    [true, false, false].map((isLinked) => [true, isLinked]),
  );
});

test("Upload: a restart after damage does not modify a file that an earlier attempt may have hard-linked", async () => {
  const bytes = someBytes(1000);
  const upload = await create(0, "begun-again", bytes.length);
  await append(0, upload, 0, bytes.subarray(0, 999));
  const [path, linked] = [
    join(cluster.node(0).dataDir, "uploads", upload.uploadId),
    join(cluster.node(0).dataDir, "link"),
  ];
  await systemDisk.link(path, linked);
  await flipByte(systemDisk, path, 32 * 1024);
  await assert.rejects(append(0, upload, 999, bytes.subarray(999)), { code: "upload-conflict" });
  await append(0, upload, 0, Buffer.alloc(500));
  assert.ok((await readFile(linked)).subarray(-998).equals(bytes.subarray(1, 999)));
});

test("Upload: is unreachable while its node is down, and not found once the node is marked as away", async () => {
  const upload = await create(1, "stranded", 10);
  cluster.takeDown(1);
  await assert.rejects(append(0, upload, 0, Buffer.from("0123456789")), { code: "upload-unreachable" });
  const member = readMember(cluster.node(0).replication.catalog, cluster.ids[1]!);
  assert.ok(member !== undefined);
  const note = (away: boolean) =>
    cluster
      .node(0)
      .replication.propose({ type: "note-away", node: member.id, membershipEpoch: member.membershipEpoch, away });
  await note(true);
  await assert.rejects(append(0, upload, 0, Buffer.from("0123456789")), { code: "upload-not-found", message: /away/ });
  // The node is back, but the coordinator still has it marked as away.
  cluster.bringUp(1);
  assert.equal((await cluster.uploadsAt(0).status(keyOf(upload))).offset, 0);
  await note(false);
  assert.equal((await append(0, upload, 0, Buffer.from("0123456789"))).end?.type, "deposited");
});

test("Upload: a client's unfinished uploads stay within its quota, whichever nodes they start on", async () => {
  const { service } = cluster.node(0);
  const { client } = await service.registerClient("small");
  const { clientId } = client;
  await service.editClient(clientId, { quotaBytes: 1000 });
  const partOf = (upload: UploadState, offset: number, bytes: number) =>
    cluster
      .uploadsAt(0)
      .append(
        { clientId, uploadId: upload.uploadId as UploadId },
        { offset, checksum: undefined, bytes: chunksOf(someBytes(bytes)) },
      );
  const full = { code: "not-enough-space", message: /unfinished uploads use/ };
  const [one, other] = [await create(0, "one", 900, { clientId }), await create(1, "other", 900, { clientId })];
  const parts = await Promise.allSettled([partOf(one, 0, 600), partOf(other, 0, 600)]);
  assert.deepEqual(parts.map(({ status }) => status).toSorted(), ["fulfilled", "rejected"]);
  await assert.rejects(create(2, "third", 500, { clientId }), full);
  const accepted = parts[0]?.status === "fulfilled" ? { upload: one, name: "one" } : { upload: other, name: "other" };
  const restarted = await create(2, accepted.name, 900, { clientId });
  await assert.rejects(partOf(accepted.upload, 600, 300), { code: "upload-not-found" });
  assert.equal((await partOf(restarted, 0, 900)).end?.type, "deposited");
});

test("Upload: a deposit that would be refused is reported before any byte is sent", async () => {
  await cluster.deposit(0, "taken", Buffer.from("taken"));
  await assert.rejects(create(0, "taken", 10, { preconditions: createOnly }), { code: "precondition-failed" });
  await assert.rejects(create(0, "many", 10, { replicas: 4 }), { code: "replicas-out-of-range" });
  await assert.rejects(create(0, "large", 1024 ** 3 + 1), { code: "file-too-large" });
});

test("Upload: a full node passes the upload to another node, and it is refused if all nodes are full", async () => {
  const [first] = cluster.ids;
  cluster.freeBytes.set(first!, minFreeBytes + 5);
  assert.notEqual(nodeOfUpload(keyOf(await create(0, "elsewhere", 1000)).uploadId), first);
  for (const id of cluster.ids) cluster.freeBytes.set(id, minFreeBytes + 5);
  await assert.rejects(create(0, "nowhere", 1000), { code: "not-enough-space" });
});

test("Upload: is refused if its node must also store a replica and has no space for both", async () => {
  const [first, second, third] = cluster.ids;
  for (const id of [second, third]) cluster.freeBytes.set(id!, minFreeBytes + 5);
  cluster.freeBytes.set(first!, minFreeBytes + 15_000);
  const settings = { replicas: 1 };
  await assert.rejects(create(0, "twice", 10_000, settings), { code: "not-enough-space", message: /in one request/ });
  assert.equal((await cluster.deposit(0, "twice", someBytes(10_000), settings)).outcome, "created");
  cluster.freeBytes.set(second!, minFreeBytes + 10_000);
  assert.equal((await create(0, "once", 10_000, settings)).offset, 0, "the second node can store the replica");
});

test("Upload: a deposit whose response was lost is recognised on retry, even if it was create-only", async () => {
  const bytes = Buffer.from("0123456789");
  const upload = await create(0, "once", bytes.length, { preconditions: createOnly });
  cluster.node(0).replication.intercept = (_, propose) => {
    propose();
    throw new DepositoError("no-quorum", "the answer was lost");
  };
  const lost = await append(0, upload, 0, bytes);
  assert.deepEqual([lost.end?.type, lost.offset], ["refused", 9]);
  cluster.node(0).replication.intercept = (_, propose) => propose();
  const { version } = await cluster.record(0, "once");
  const { end } = await append(0, upload, 9, bytes.subarray(9));
  assert.deepEqual(end?.type === "deposited" && [end.outcome, end.version], ["created", version]);
});

test("Upload: a retry after a lost response is not refused for the space that its own file takes", async () => {
  const { service, replication } = cluster.node(0);
  const wanted = { kind: "upload", folder: "inbox/", expiresInSeconds: 86_400, limitBytes: 10_000 } as const;
  const { keyId: clientId, secretHash } = (await service.folderLinks.create(cluster.grant, wanted)).link;
  const { uploadId } = await create(1, `${visitFolder("inbox/")}a`, 9000, { clientId });
  const provenBy = secretFingerprint(secretHash);
  const send = (offset: number) =>
    cluster
      .uploadsAt(2)
      .append(
        { clientId, uploadId: uploadId as UploadId },
        { offset, checksum: undefined, bytes: chunksOf(Buffer.alloc(9000 - offset)), provenBy },
      );
  for (const node of cluster.nodes)
    node.replication.intercept = (_, propose) => {
      propose();
      throw new DepositoError("no-quorum", "the answer was lost");
    };
  assert.equal((await send(0)).offset, 8999);
  for (const node of cluster.nodes) node.replication.intercept = (_, propose) => propose();
  assert.equal((await send(8999)).end?.type, "deposited");
  assert.equal(readAccessKey(replication.catalog, clientId)?.receivedBytes, 9000);
});

test("Upload: retrying a deposit whose response was lost creates no second file if the first was renamed", async () => {
  const bytes = Buffer.from("0123456789");
  const upload = await create(0, "draft", bytes.length);
  cluster.node(0).replication.intercept = (_, propose) => {
    propose();
    throw new DepositoError("no-quorum", "the answer was lost");
  };
  await append(0, upload, 0, bytes);
  cluster.node(0).replication.intercept = (_, propose) => propose();
  const [name, newName] = [parseFileName("draft"), parseFileName("final")];
  const request = { grant: cluster.grant, name, newName, metadata: {}, preconditions: noPreconditions };
  await cluster.node(1).service.edit(request);
  assert.equal((await append(0, upload, 9, bytes.subarray(9))).end?.type, "deposited");
  await assert.rejects(cluster.record(0, "draft"), { code: "file-not-found" });
});

for (const can of ["write", "add"] as const)
  test(`Upload: retrying a deposit whose response and replica were both lost stores the bytes again, with ${can} permission`, async () => {
    const bytes = Buffer.from("0123456789");
    const settings = { label: undefined, can, folder: "", endsAt: undefined };
    const { key } = await cluster.node(0).service.addKey(cluster.grant, settings);
    const name = `lost/${can}`;
    // This makes the replica go to a different node than the upload.
    cluster.freeBytes.set(cluster.node(0).id, minFreeBytes + 100);
    const info = { clientId: key.keyId, owner: cluster.client, preconditions: createOnly, replicas: 1 };
    const { uploadId } = await create(0, name, bytes.length, info);
    const send = (offset: number) => {
      const part = { offset, checksum: undefined, bytes: chunksOf(bytes.subarray(offset)) };
      return cluster.uploadsAt(0).append({ clientId: key.keyId, uploadId: uploadId as UploadId }, part);
    };
    const { replication } = cluster.node(0);
    replication.intercept = (_, propose) => {
      propose();
      throw new DepositoError("no-quorum", "the answer was lost");
    };
    await send(0);
    replication.intercept = (_, propose) => propose();
    const { holders } = await cluster.record(0, name);
    cluster.takeDown(cluster.ids.indexOf(holders[0]?.node ?? assert.fail("no holder")));
    assert.equal((await send(9)).end?.type, "deposited");
    assert.ok((await cluster.retrieve(0, name)).equals(bytes));
  });

test("Upload: retrying a deposit whose response was lost does not restore a file that was deleted in the meantime", async () => {
  const { replication, service } = cluster.node(0);
  const { grant } = cluster;
  await service.rules.set(grant, "ended/", { restorableMs: 1e9 });
  cluster.freeBytes.set(cluster.node(0).id, minFreeBytes + 100);
  const upload = await create(0, "ended/a", 10, { replicas: 1 });
  replication.intercept = (_, propose) => {
    propose();
    throw new DepositoError("no-quorum", "the answer was lost");
  };
  await append(0, upload, 0, Buffer.from("0123456789"));
  replication.intercept = (_, propose) => propose();
  const { holders } = await cluster.record(0, "ended/a");
  await service.remove(parseFileName("ended/a"), { grant, ...noPreconditions });
  const member = replication.members().find(({ id }) => id === holders[0]?.node) ?? assert.fail("no holder");
  const note = { type: "note-away", node: member.id, membershipEpoch: member.membershipEpoch } as const;
  cluster.takeDown(cluster.ids.indexOf(member.id));
  await replication.propose({ ...note, away: true });
  assert.equal((await append(0, upload, 9, Buffer.from("9"))).end?.type, "deposited");
  await replication.propose({ ...note, away: false });
  const request = { grant, of: { prefix: "ended/" }, onlyRemoved: true, after: undefined, limit: 10 };
  assert.equal((await service.versions.list(request)).versions.length, 1);
});

test("Upload: another file that took the name in the meantime is not mistaken for the upload's own deposit", async () => {
  const upload = await create(0, "raced", 4, { preconditions: createOnly });
  await cluster.deposit(1, "raced", Buffer.from("four"));
  const { end } = await append(0, upload, 0, Buffer.from("four"));
  assert.equal(end?.type === "refused" && end.code, "precondition-failed");
});

test("Upload: with a declared digest, identical bytes are not stored again", async () => {
  const bytes = someBytes(300_000);
  const sha256 = sha256Of(bytes);
  await cluster.deposit(0, "same", bytes);
  const blobsBefore = await cluster.blobCount();
  cluster.calls.length = 0;
  const { end } = await append(0, await create(0, "same", bytes.length, { sha256 }), 0, bytes);
  assert.equal(end?.type === "deposited" && end.outcome, "unchanged");
  assert.ok(
    cluster.calls.every(({ type }) => type === "read"),
    "the only calls check that the replicas exist",
  );
  assert.equal(await cluster.blobCount(), blobsBefore);
});

test("Upload: a declared digest that matches the existing file is still checked against the bytes", async () => {
  const bytes = someBytes(1000);
  const sha256 = sha256Of(bytes);
  await cluster.deposit(0, "covered", bytes);
  const { end } = await append(0, await create(0, "covered", bytes.length, { sha256 }), 0, someBytes(1000));
  assert.equal(end?.type === "refused" && end.code, "digest-mismatch");
});

test("Upload: disk damage is detected before anything is deposited, and the client resends the bytes", async () => {
  const bytes = someBytes(100_000);
  const upload = await create(0, "damaged", bytes.length);
  await append(0, upload, 0, bytes.subarray(0, 50_000));
  await flipByte(systemDisk, join(cluster.node(0).dataDir, "uploads", upload.uploadId), 32 * 1024 + 10_000);
  await assert.rejects(append(0, upload, 50_000, bytes.subarray(50_000)), { code: "upload-conflict" });
  await assert.rejects(cluster.record(0, "damaged"), { code: "file-not-found" });
  assert.equal((await cluster.uploadsAt(0).status(keyOf(upload))).offset, 0);
  assert.equal((await append(0, upload, 0, bytes)).end?.type, "deposited");
  assert.ok(bytes.equals(await cluster.retrieve(0, "damaged")));
});

test("Upload: a status request interrupts a stalled part, and the bytes received so far are kept", async () => {
  const upload = await create(0, "hanging", 10);
  const uploads = cluster.uploadsAt(0);
  const arrived = Promise.withResolvers<void>();
  async function* hanging(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("0123");
    arrived.resolve();
    await new Promise(() => undefined);
  }
  const part = uploads.append(keyOf(upload), { offset: 0, checksum: undefined, bytes: hanging() });
  await arrived.promise;
  let reported: UploadState | undefined;
  void uploads.status(keyOf(upload)).then((state) => (reported = state));
  await cluster.until(() => reported !== undefined, "the status request returns");
  assert.equal(reported?.offset, 4);
  assert.equal((await part).offset, 4);
  assert.equal((await append(0, upload, 4, Buffer.from("456789"))).end?.type, "deposited");
});

test("Upload: a checksummed part that is interrupted after its last byte but before its end is discarded", async () => {
  const upload = await create(0, "checked", 10);
  await append(0, upload, 0, Buffer.from("01"));
  const uploads = cluster.uploadsAt(0);
  const rest = Buffer.from("23456789");
  const checksum = { algorithm: "sha1", digest: createHash("sha1").update(rest).digest("base64") } as const;
  const arrived = Promise.withResolvers<void>();
  async function* endless(): AsyncGenerator<Uint8Array> {
    yield rest;
    arrived.resolve();
    await new Promise(() => undefined);
  }
  const part = uploads.append(keyOf(upload), { offset: 2, checksum, bytes: endless() });
  await arrived.promise;
  let reported: UploadState | undefined;
  void uploads.status(keyOf(upload)).then((state) => (reported = state));
  await cluster.until(() => reported !== undefined, "the status request returns");
  assert.deepEqual([reported?.offset, reported?.end], [2, undefined]);
  assert.equal((await part).offset, 2);
  assert.equal(
    (await uploads.append(keyOf(upload), { offset: 2, checksum, bytes: chunksOf(rest) })).end?.type,
    "deposited",
  );
});

test("Upload: a status request during the deposit returns immediately, with the last byte still outstanding", async () => {
  const upload = await create(0, "slowly", 10);
  const proposed = Promise.withResolvers<void>();
  const decided = Promise.withResolvers<void>();
  cluster.node(0).replication.intercept = async (_, propose) => {
    proposed.resolve();
    await decided.promise;
    return propose();
  };
  const last = append(0, upload, 0, Buffer.from("0123456789"));
  await proposed.promise;
  assert.equal((await cluster.uploadsAt(0).status(keyOf(upload))).offset, 9);
  const again = append(0, upload, 9, Buffer.from("9"));
  decided.resolve();
  assert.equal((await last).end?.type, "deposited");
  assert.equal((await again).end?.type, "deposited");
});

/** Sends the last part, and resolves once its copies are blocked. They continue when `goOn` is called. */
async function depositing(upload: UploadState, bytes: Uint8Array) {
  const left = new AbortController();
  const arrived = Promise.withResolvers<void>();
  const resumed = Promise.withResolvers<void>();
  cluster.onCall = ({ type }) => {
    if (type !== "store") return undefined;
    arrived.resolve();
    return resumed.promise;
  };
  const part = { offset: 0, checksum: undefined, bytes: chunksOf(bytes), signal: left.signal };
  const ended = cluster.uploadsAt(1).append(keyOf(upload), part);
  ended.catch(() => undefined); // the test checks the result
  await arrived.promise;
  return { ended, leave: () => left.abort(), goOn: () => resumed.resolve() };
}

test("Upload: nothing is proposed if the client disconnects before the copies are stored, and a retry deposits the file", async () => {
  const bytes = Buffer.from("0123456789");
  const upload = await create(0, "forsaken", bytes.length);
  const { ended, leave, goOn } = await depositing(upload, bytes);
  leave();
  goOn();
  await assert.rejects(ended, { code: "upload-aborted" });
  await assert.rejects(cluster.record(0, "forsaken"), { code: "file-not-found" });
  assert.equal((await append(1, upload, 9, bytes.subarray(9))).end?.type, "deposited");
});

test("Upload: the deposit is not aborted if the client reconnects while the copies are being stored", async () => {
  const bytes = Buffer.from("0123456789");
  const upload = await create(0, "back", bytes.length);
  const { ended, leave, goOn } = await depositing(upload, bytes);
  leave();
  const again = append(2, upload, 9, bytes.subarray(9));
  await cluster.uploadsAt(2).status(keyOf(upload)); // ensures that the retry has arrived
  goOn();
  assert.deepEqual([(await ended).end?.type, (await again).end?.type], ["deposited", "deposited"]);
});

test("Upload: a removed upload does not overwrite a later deposit", async () => {
  const bytes = Buffer.from("0123456789");
  const upload = await create(0, "removed", bytes.length);
  const { ended, goOn } = await depositing(upload, bytes);
  const removed = cluster.uploadsAt(2).remove(keyOf(upload));
  await cluster.uploadsAt(2).status(keyOf(upload)); // ensures that the removal has arrived
  goOn();
  await assert.rejects(ended, { code: "upload-not-found" });
  await removed;
  const newer = await cluster.deposit(1, "removed", Buffer.from("newer"));
  assert.equal((await cluster.record(0, "removed")).version, newer.record.version);
  await assert.rejects(append(0, upload, 9, bytes.subarray(9)), { code: "upload-not-found" });
});

test("Upload: an abandoned upload expires, and an active one does not", async () => {
  const [left, active] = [await create(0, "left", 10), await create(0, "goes-on", 10)];
  const uploads = cluster.uploadsAt(0);
  assert.equal(left.expiresAt, cluster.clock.wallMs() + 3_600_000);
  cluster.clock.advance(3_000_000);
  await append(0, active, 0, Buffer.from("01"));
  cluster.clock.advance(1_000_000);
  const isGone = () =>
    uploads.status(keyOf(left)).then(
      () => false,
      ({ code }) => code === "upload-not-found",
    );
  await cluster.until(() => {
    cluster.clock.advance(10_000);
    return isGone();
  }, "the abandoned upload expires");
  assert.equal((await uploads.status(keyOf(active))).offset, 2);
  const names = await systemDisk.names(join(cluster.node(0).dataDir, "uploads"));
  assert.ok(!names.includes(left.uploadId) && names.includes(active.uploadId));
});

test("Upload: the uploads of a removed client or key are deleted before they expire", async () => {
  const { service, dataDir } = cluster.node(0);
  const { client } = await service.registerClient(undefined);
  const settings = { label: undefined, can: "write", folder: "", endsAt: undefined } as const;
  const { key } = await service.addKey(cluster.grant, settings);
  const [stays, ...left] = await Promise.all(
    [cluster.client, client.clientId, key.keyId].map((clientId) => create(0, "left", 10, { clientId })),
  );
  const onDisk = async (uploads: readonly (UploadState | undefined)[]) => {
    const names = await systemDisk.names(join(dataDir, "uploads"));
    return uploads.filter((upload) => upload !== undefined && names.includes(upload.uploadId)).length;
  };
  await service.removeClient(client.clientId);
  await service.removeKey(cluster.grant, key.keyId);
  assert.equal(await onDisk(left), 2);
  const startMs = cluster.clock.monotonicMs();
  await cluster.until(async () => (await onDisk(left)) === 0, "the uploads are gone");
  assert.ok(cluster.clock.monotonicMs() - startMs < 3_600_000, "before they expire");
  assert.equal(await onDisk([stays]), 1);
});

test("Upload: expiry depends on elapsed time, and ignores jumps of the wall clock", async (t) => {
  const upload = await create(0, "jumped", 10);
  await append(0, upload, 0, Buffer.from("01234567"));
  const wallMs = cluster.clock.wallMs.bind(cluster.clock);
  const jump = t.mock.method(cluster.clock, "wallMs", () => wallMs() + 365 * 86_400_000);
  const minutes = async (count: number) => {
    for (let minute = 0; minute < count; minute += 1) {
      cluster.clock.advance(60_000);
      await cluster.settle();
    }
  };
  await minutes(50);
  const { offset, expiresAt } = await cluster.uploadsAt(0).status(keyOf(upload));
  assert.deepEqual([offset, expiresAt - cluster.clock.wallMs()], [8, 600_000]);
  jump.mock.restore();
  const isGone = () =>
    cluster
      .uploadsAt(0)
      .status(keyOf(upload))
      .then(
        () => false,
        (error: unknown) => hasCode(error, "upload-not-found"),
      );
  await cluster.until(() => {
    cluster.clock.advance(10_000);
    return isGone();
  }, "the upload expires after an idle hour");
});
