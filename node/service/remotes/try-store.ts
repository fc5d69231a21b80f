/** Tries a remote's address and credentials before the catalog gets them. A failure names its step and its cause. */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { listObjects, ownerKey } from "../../remote/layout.ts";
import type { RemoteAddress, RemoteCredentials, RemoteStore } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import { readSecretRow } from "../request/grant.ts";

type Options = Pick<ServiceOptions, "remotes" | "replication" | "clock" | "random">;

/** Clients drop a connection after 30 idle seconds, and would then never see the cause. */
const defaultDeadlineMs = 20_000;
const probePrefix = "probe-";
const probeRange = { offset: 16, length: 32 };

/** Runs `work`, and reports a remote's failure as "cannot `step`". @throws {DepositoError} `remote-unusable` */
export async function inStep<T>(step: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (!(cause instanceof DepositoError && cause.code.startsWith("remote-"))) throw cause;
    throw new DepositoError("remote-unusable", `cannot ${step}: ${cause.message}`, { cause });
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

interface Trial {
  readonly address: RemoteAddress;
  readonly credentials: RemoteCredentials;
  /** A store that has filled up still has replicas to read, so it must be able to get new credentials. */
  readonly mayBeFull?: boolean;
}

/**
 * Writes, reads and deletes an object, and then runs `check` on the same store.
 * @throws {DepositoError} `remote-unusable`
 */
export async function tryStore<T>(
  options: Options,
  trial: Trial,
  check: (store: RemoteStore, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (trial.address.caCertificate !== undefined && !trial.address.url.startsWith("https:"))
    throw new DepositoError("remote-unusable", "a CA certificate needs an https address: change one of them");
  const store = await inStep("connect", () => options.remotes.connect(trial.address, trial.credentials));
  try {
    return await withDeadline(options, async (signal) => {
      await probe(options, trial, store, signal).catch(async (error: unknown) => {
        if (!(trial.mayBeFull && error instanceof DepositoError && hasCode(error.cause, "remote-full"))) throw error;
        await inStep("list the prefix", () => isListed(store, ownerKey, signal));
      });
      return await check(store, signal);
    });
  } finally {
    await store.close();
  }
}

async function probe(options: Options, trial: Trial, store: RemoteStore, signal: AbortSignal): Promise<void> {
  const key = probePrefix + options.random.uuid();
  const bytes = options.random.secret(64);
  await inStep("write a test object", () => store.put(key, bytes, signal));
  try {
    await refuseOwnBucket(options, trial, key);
    await readBack(store, key, bytes, signal);
  } catch (error) {
    await store.delete([key], signal).catch(() => undefined); // the first failure is the one to report
    throw error;
  }
  await inStep("delete the test object", async () => {
    await store.delete([key], signal);
    if (await isListed(store, key, signal)) throw new DepositoError("remote-refused", "the store still lists it");
  });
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
  await inStep("read the test object", () => compare(undefined, bytes));
  await inStep("read a range of the test object", () => compare(probeRange, bytes.subarray(offset, offset + length)));
  await inStep("list the test object", async () => {
    if (!(await isListed(store, key, signal))) throw new DepositoError("remote-damaged", "the store does not list it");
  });
}

async function isListed(store: RemoteStore, key: string, signal: AbortSignal): Promise<boolean> {
  return (await store.list(key, undefined, signal)).objects.length > 0;
}

/** A cluster has many addresses, so it recognizes itself by finding the test object among its own files. */
async function refuseOwnBucket(
  { replication, clock }: Options,
  { address: { bucket, prefix }, credentials: { accessKeyId } }: Trial,
  key: string,
): Promise<void> {
  await replication.barrier();
  const { catalog } = replication;
  const clientId = readSecretRow(catalog, accessKeyId, clock.wallMs())?.client.clientId;
  // The second name is that of the bucket of all files.
  const names = [`${bucket}/${prefix}${key}`, prefix + key] as FileName[];
  if (clientId !== undefined && names.some((name) => readFile(catalog, clientId, name) !== undefined))
    throw new DepositoError("remote-unusable", "this bucket is in this cluster itself: use another store");
}

/** Test objects that an earlier key could not delete do not count, nor does a folder's marker. */
export async function requireEmpty(store: RemoteStore, signal: AbortSignal): Promise<void> {
  const refusal = await inStep("list the prefix", async () => {
    if (await hasOwner(store, signal)) return "another cluster or remote uses this prefix: choose another prefix";
    for await (const objects of listObjects(store, "", signal, 10)) {
      const other = objects.find(({ key }) => key !== "" && !key.startsWith(probePrefix));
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
