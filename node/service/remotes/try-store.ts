/** Tries a remote's address and credentials before the catalog gets them. A failure names its step and its cause. */

import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { defaultRemoteTuning } from "../../maintenance/remote-tuning.ts";
import {
  isAbsent,
  keyChainKey,
  listObjects,
  marksPrefix,
  newestPointKey,
  ownerKey,
  reservePrefix,
} from "../../remote/layout.ts";
import type { Deletion, RemoteAddress, RemoteCredentials, RemoteStore } from "../../remote/types.ts";
import { WrongSetting } from "../../remote/wrong-setting.ts";
import type { ServiceOptions } from "../options.ts";
import { readSecretRow } from "../request/grant.ts";

type Options = Pick<ServiceOptions, "remotes" | "replication" | "clock" | "random" | "remoteTuning">;

/** Clients drop a connection after 30 idle seconds, and would then never see the cause. */
const defaultDeadlineMs = 20_000;
/** A size limit refuses a request by its `Content-Length`, so a slow uplink need not send all of it. */
const largeRequestMs = 4000;
const cleanUpMs = 8000;
const probePrefix = "probe-";
/** A try with a longer prefix, or with the bucket in the host name too, leaves its test object in a subfolder. */
const nestedProbe = /\/probe-[\da-f-]{36}$/;
const probeRange = { offset: 16, length: 32 };

/**
 * Runs `work`, and reports a remote's failure as "cannot `step`". A refusal also names `action`, the step's IAM action.
 * @throws {DepositoError} `remote-unusable`
 */
export async function inStep<T>(step: string, work: () => Promise<T>, action?: string): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (!(cause instanceof DepositoError && cause.code.startsWith("remote-"))) throw cause;
    if (cause instanceof WrongSetting) throw new DepositoError("remote-unusable", cause.message, { cause });
    const need = action !== undefined && cause.code === "remote-refused" ? ` (which needs ${action})` : "";
    throw new DepositoError("remote-unusable", `cannot ${step}${need}: ${cause.message}`, { cause });
  }
}

/** Runs `work` with a signal that aborts while the operator still waits for the response. */
export async function withDeadline<T>(
  { clock }: Options,
  work: (signal: AbortSignal) => Promise<T>,
  deadlineMs = defaultDeadlineMs,
): Promise<T> {
  const deadline = new AbortController();
  const cancel = clock.after(deadlineMs, () =>
    deadline.abort(new DepositoError("remote-unreachable", `the store did not respond within ${deadlineMs / 1000} s`)),
  );
  try {
    return await work(deadline.signal);
  } finally {
    cancel();
  }
}

export interface Trial {
  readonly address: RemoteAddress;
  readonly credentials: RemoteCredentials;
  /** A store that has filled up still has replicas to read, so it must be able to get new credentials. */
  readonly mayBeFull?: boolean;
  /** A cluster that was restored to rehearse only lists the prefix. */
  readonly onlyReads?: boolean;
  /** Tries every kind of request. Only for a new key or address: a key in use may lack a right, and must keep working. */
  readonly isThorough?: boolean;
}

/**
 * Writes, reads and deletes an object, and then runs `check` on the same store, with what the deletion showed.
 * @throws {DepositoError} `remote-unusable`
 */
export async function tryStore<T>(
  options: Options,
  trial: Trial,
  check: (store: RemoteStore, signal: AbortSignal, deletion: Deletion) => Promise<T>,
): Promise<T> {
  if (trial.address.caCertificate !== undefined && !trial.address.url.startsWith("https:"))
    throw new DepositoError("remote-unusable", "a CA certificate needs an https address: change one of them");
  const store = await inStep("connect", () => options.remotes.connect(trial.address, trial.credentials));
  const probe: Probe = { store, key: probePrefix + options.random.uuid(), bytes: options.random.secret(64) };
  const allowFull = (error: unknown) => {
    if (!(trial.mayBeFull && error instanceof DepositoError && hasCode(error.cause, "remote-full"))) throw error;
  };
  try {
    const result = await withDeadline(options, async (signal) => {
      // Before any write: with a wrong address, a store may put the test object where no deletion finds it.
      await inStep("list the prefix", () => isAbsent(store, ownerKey, signal), "s3:ListBucket");
      const noDeletion = { keepsVersions: false };
      if (trial.onlyReads) return await check(store, signal, noDeletion);
      const deletion = await tryObject(options, trial, probe, signal).catch((error: unknown) => {
        allowFull(error);
        return noDeletion;
      });
      const checked = await check(store, signal, deletion);
      if (trial.isThorough) await tryOtherRequests(probe, signal).catch(allowFull);
      return checked;
    });
    if (probe.uploadId !== undefined) await tryLargePart(options, probe, probe.uploadId);
    return result;
  } finally {
    await cleanUp(options, probe);
    await store.close();
  }
}

/** The test object, and what the store may still hold of it. */
interface Probe {
  readonly store: RemoteStore;
  readonly key: string;
  readonly bytes: Buffer;
  mayExist?: boolean;
  uploadId?: string | undefined;
}

async function tryObject(options: Options, trial: Trial, probe: Probe, signal: AbortSignal): Promise<Deletion> {
  const { store, key, bytes } = probe;
  probe.mayExist = true;
  await inStep("write a test object", () => store.put(key, bytes, signal), "s3:PutObject");
  await refuseOwnBucket(options, trial, key);
  await readBack(store, key, bytes, signal);
  return await deleteObject(probe, signal);
}

async function deleteObject(probe: Probe, signal: AbortSignal): Promise<Deletion> {
  const { store, key } = probe;
  const work = async () => {
    const deletion = await store.delete([key], signal);
    if (!(await isAbsent(store, key, signal))) throw new DepositoError("remote-refused", "the store still lists it");
    probe.mayExist = false;
    return deletion;
  };
  return await inStep(`delete the test object ${key}`, work, "s3:DeleteObject");
}

/** Leaves an upload open, for `tryLargePart`. The requests that a full store can answer come first. */
async function tryOtherRequests(probe: Probe, signal: AbortSignal): Promise<void> {
  const { store, key, bytes } = probe;
  const write = <T>(step: string, work: () => Promise<T>) => inStep(step, work, "s3:PutObject");
  const begin = async () => {
    probe.uploadId = await write("begin a multipart upload", () => store.beginUpload(key, signal));
    return probe.uploadId;
  };
  await inStep("learn that an object is missing", () => requireMissing(probe, signal), "s3:ListBucket");
  await inStep("list multipart uploads", () => store.listUploads(key, signal), "s3:ListBucketMultipartUploads");
  probe.mayExist = true;
  await write("write an empty object if it is absent", () =>
    store.put(key, Buffer.alloc(0), signal, { ifAbsent: true }),
  );
  const uploadId = await begin();
  const etag = await write("upload a part", () => store.putPart(key, uploadId, 1, bytes, signal));
  await inStep("list an upload's parts", () => store.listParts(key, uploadId, signal), "s3:ListMultipartUploadParts");
  await write("complete a multipart upload", () => store.completeUpload(key, uploadId, [{ number: 1, etag }], signal));
  probe.uploadId = undefined;
  await deleteObject(probe, signal);
  await begin();
}

async function requireMissing({ store, key }: Probe, signal: AbortSignal): Promise<void> {
  try {
    // A key that never existed, because a cache may still have the deleted one.
    for await (const _chunk of store.get(`${key}-missing`, undefined, signal)) break;
  } catch (error) {
    if (hasCode(error, "remote-not-found")) return;
    throw error;
  }
  throw new DepositoError("remote-damaged", "the store returned an object that was never written");
}

/**
 * Sends as much as the largest pack, and aborts the upload. A part that is aborted leaves no version, and no object to
 * bill for a minimum time. A store that is too small or too slow for it passes.
 */
async function tryLargePart(options: Options, probe: Probe, uploadId: string): Promise<void> {
  const { store, key } = probe;
  const { packBytes, partBytes } = { ...defaultRemoteTuning, ...options.remoteTuning };
  const bytes = Buffer.alloc(packBytes + partBytes);
  const send = (signal: AbortSignal) => store.putPart(key, uploadId, 1, bytes, signal);
  await inStep(`send a request of ${Math.ceil(bytes.length / 2 ** 20)} MiB`, () =>
    withDeadline(options, send, largeRequestMs).catch((error: unknown) => {
      if (!hasCode(error, "remote-full") && !hasCode(error, "remote-unreachable")) throw error;
    }),
  );
  const abort = () => withDeadline(options, (signal) => store.abortUpload(key, uploadId, signal), cleanUpMs);
  await inStep("abort a multipart upload", abort, "s3:AbortMultipartUpload");
  probe.uploadId = undefined;
}

/** Removes what a failed step left. Its own failures are dropped, because the first one is the one to report. */
async function cleanUp(options: Options, probe: Probe): Promise<void> {
  const { store, key, bytes, uploadId } = probe;
  const endUpload = (id: string, signal: AbortSignal) =>
    store.abortUpload(key, id, signal).catch(async () => {
      // A key that may not abort an upload can still complete it, and delete the object.
      const etag = await store.putPart(key, id, 1, bytes, signal);
      probe.mayExist = true;
      await store.completeUpload(key, id, [{ number: 1, etag }], signal);
    });
  const work = async (signal: AbortSignal) => {
    if (uploadId !== undefined) await endUpload(uploadId, signal).catch(asExpectedError);
    if (probe.mayExist) await store.delete([key], signal).catch(asExpectedError);
  };
  await withDeadline(options, work, cleanUpMs);
}

async function readBack(store: RemoteStore, key: string, bytes: Buffer, signal: AbortSignal): Promise<void> {
  const compare = async (range: typeof probeRange | undefined, expected: Buffer) => {
    let read = Buffer.alloc(0);
    for await (const chunk of store.get(key, range, signal)) {
      read = Buffer.concat([read, chunk]);
      if (read.length > expected.length) break;
    }
    if (!read.equals(expected)) throw new DepositoError("remote-damaged", "the store returned other bytes");
  };
  const { offset, length } = probeRange;
  await inStep("read the test object", () => compare(undefined, bytes), "s3:GetObject");
  await inStep("read a range of the test object", () => compare(probeRange, bytes.subarray(offset, offset + length)));
  const list = async () => {
    if (await isAbsent(store, key, signal)) throw new DepositoError("remote-damaged", "the store does not list it");
  };
  await inStep("list the test object", list, "s3:ListBucket");
}

/** A cluster has many addresses, so it recognizes itself by finding the test object among its own files. */
async function refuseOwnBucket(
  { replication, clock }: Options,
  { address: { bucket, prefix }, credentials: { accessKeyId } }: Trial,
  key: string,
): Promise<void> {
  await replication.barrier();
  const { catalog } = replication;
  const clientId = readSecretRow(catalog, accessKeyId, clock.wallMs(), undefined)?.client.clientId;
  // The second name is that of the bucket of all files.
  const names = [`${bucket}/${prefix}${key}`, prefix + key] as FileName[];
  if (clientId !== undefined && names.some((name) => readFile(catalog, clientId, name) !== undefined))
    throw new DepositoError("remote-unusable", "this bucket is in this cluster itself: use another store");
}

/** Test objects that an earlier key could not delete do not count, nor does what a removed remote left, or a folder's marker. */
export async function requireEmpty(store: RemoteStore, signal: AbortSignal): Promise<void> {
  const leftovers = [probePrefix, marksPrefix, reservePrefix, newestPointKey, keyChainKey];
  const refusal = await inStep("list the prefix", async () => {
    if (await hasOwner(store, signal))
      return "another cluster or remote uses this prefix: choose another prefix, or recover that cluster with deposito restore --from-remote";
    for await (const objects of listObjects(store, "", signal, 10)) {
      const other = objects.find(
        ({ key }) => key !== "" && !nestedProbe.test(key) && !leftovers.some((each) => key.startsWith(each)),
      );
      if (other !== undefined)
        return `the prefix has other objects, such as ${JSON.stringify(other.key.slice(0, 100))}: choose an empty prefix`;
    }
    return undefined;
  });
  if (refusal !== undefined) throw new DepositoError("remote-unusable", refusal);
}

/** Another cluster takes everything under its prefix for its own. A key that is limited to this prefix cannot tell. */
export async function refuseEnclosingRemote(
  options: Options,
  { address, credentials }: Trial,
  signal: AbortSignal,
): Promise<void> {
  const folders = address.prefix.split(/(?<=\/)/).filter((folder) => folder !== "");
  for (const depth of folders.keys()) {
    const prefix = folders.slice(0, depth).join("");
    const store = await inStep("connect", () => options.remotes.connect({ ...address, prefix }, credentials));
    try {
      if (await inStep("list the enclosing prefixes", () => hasOwner(store, signal)))
        throw new DepositoError(
          "remote-unusable",
          `another cluster or remote uses ${address.bucket}/${prefix}: choose a prefix outside it`,
        );
    } catch (error) {
      if (!(error instanceof DepositoError && hasCode(error.cause, "remote-refused"))) throw error;
    } finally {
      await store.close();
    }
  }
}

async function hasOwner(store: RemoteStore, signal: AbortSignal): Promise<boolean> {
  return (await store.list(ownerKey, undefined, signal)).objects[0]?.key === ownerKey;
}
