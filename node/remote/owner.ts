/**
 * The `owner` object, which says which cluster may write and delete under a prefix, and holds the master keys.
 *
 *   sealed stream of {clusterId, keys} under the newest key | SHA-256 of that (32)
 *
 * The checksum needs no key, so it tells a damaged object from another cluster's. Ownership guards against operators'
 * mistakes; it is not a lock, and a request that is in flight during a take-over still arrives.
 *
 * Releases 0.4 and 0.5 read only those two fields, and a snapshot that boots with one of them has the cluster's id. So
 * from level 6 on, the id is in a third field, `ownerId`, and `clusterId` is random. They take that for another cluster,
 * and still get the keys.
 */

import { hash } from "node:crypto";
import { ByteReader } from "../base/byte-reader.ts";
import { DepositoError, hasCode } from "../base/errors.ts";
import type { ClusterId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import { decodeKeyring, encodeKeyring, type Keyring, type MasterKey, newestKey } from "./format/keyring.ts";
import { openStream, sealStream } from "./format/sealed-stream.ts";
import { writeKeyChain } from "./key-chain.ts";
import { keyChainKey, listObjects, marksPrefix, ownerKey } from "./layout.ts";
import { usingReserve } from "./reserve-objects.ts";
import type { RemoteStore } from "./types.ts";

export interface Owner {
  readonly clusterId: ClusterId;
  readonly keys: Keyring;
  /** Set if the object lacks `ownerId`. The owner then writes it again. */
  readonly hasOldForm?: true;
  /** Set if the store is a mirror of the cluster's backup. */
  readonly mirrorId?: number | undefined;
}

/**
 * The `takeOverFrom` of a take-over that is complete: the id of no cluster. With the cluster's own id, any cluster that
 * is restored from one of its backup files would take the remote from it.
 */
export const noPreviousOwner = "00000000-0000-4000-8000-000000000000" as ClusterId;

/** What a cluster knows of a store that it has as a mirror. */
export interface MirrorClaim {
  readonly mirrorId: number;
  /** Whether it may write there, if the marks agree. */
  readonly accepts: (owner: Owner) => boolean;
}

export interface Claimant extends Owner, Partial<Omit<MirrorClaim, "mirrorId">> {
  /** The cluster from whose backup this one was restored, and which it replaces as the owner. */
  readonly takeOverFrom?: ClusterId | undefined;
}

interface OwnerFields {
  readonly clusterId: ClusterId;
  readonly ownerId?: ClusterId;
  readonly keys: string;
  readonly mirrorId?: number;
}

const checksumBytes = 32;
const maxOwnerBytes = 64 * 1024;

/**
 * Returns the owner, which is this cluster or the one that it may replace, or undefined if the prefix has none.
 * @throws {DepositoError} `remote-foreign`, and the errors of `RemoteStore`.
 */
export async function findOwner(store: RemoteStore, self: Claimant, signal: AbortSignal): Promise<Owner | undefined> {
  const sealed = await fetchOwner(store, signal);
  if (sealed === undefined) return undefined;
  const owner = await decodeOwner(sealed, self.keys);
  if (owner && (self.accepts?.(owner) ?? [self.clusterId, self.takeOverFrom].includes(owner.clusterId))) return owner;
  throw new DepositoError(
    "remote-foreign",
    `${owner === undefined ? "another cluster" : `cluster ${owner.clusterId}`} owns the remote, so this cluster does not write or delete there: remove the remote from one of them, or run deposito remote set NAME --take-over if that one is gone for good`,
  );
}

/**
 * Given what `findOwner` has `found`, claims a prefix without an owner, replaces the previous owner, or writes the
 * object again if it is damaged, has the other form or predates a key rotation.
 * @throws {DepositoError} like `findOwner`
 */
export async function claimOwner(
  store: RemoteStore,
  { self, found }: { readonly self: Claimant; readonly found: Owner | "damaged" | undefined },
  random: RandomSource,
  signal: AbortSignal,
): Promise<void> {
  const write = (options?: { readonly ifAbsent: boolean }) =>
    usingReserve(store, signal, async () => {
      await writeKeyChain(store, self.keys, random, signal);
      await store.put(ownerKey, await encodeOwner(self, random), signal, options);
    });
  if (found === "damaged") await write();
  if (found === undefined) await write({ ifAbsent: true });
  // Reading decides, because a retried request finds its own object, and some stores ignore the condition.
  const owner = typeof found === "object" ? found : await findOwner(store, self, signal);
  if (owner === undefined) throw new DepositoError("remote-damaged", "the remote lost an object that was just written");
  if (!isCurrentOwner(owner, self)) await write();
}

/** Whether the object `owner` needs no change. */
export function isCurrentOwner(owner: Owner, self: Claimant): boolean {
  return (
    owner.clusterId === self.clusterId &&
    owner.hasOldForm !== true &&
    owner.mirrorId === self.mirrorId &&
    newestKey(owner.keys).number >= newestKey(self.keys).number
  );
}

/**
 * Returns the owner and all master keys, or undefined if the prefix has no `owner` object.
 * @throws {DepositoError} `remote-foreign` if the key does not fit, and the errors of `RemoteStore`.
 */
export async function readOwner(store: RemoteStore, recoveryKey: MasterKey, signal: AbortSignal) {
  const refusal =
    "the recovery key does not open this remote: it belongs to another remote, or a key rotation has replaced it";
  return await openOwner(store, [recoveryKey], signal, refusal);
}

/** Like `readOwner`, with any of the keys: `owner` has an older one until the last rotation has reached the store. */
export async function openOwner(store: RemoteStore, keys: Keyring, signal: AbortSignal, refusal: string) {
  const sealed = await fetchOwner(store, signal);
  const owner = sealed && (await decodeOwner(sealed, keys));
  if (sealed !== undefined && owner === undefined) throw new DepositoError("remote-foreign", refusal);
  return owner;
}

/** The owner, if it has these keys, and so has a past in common with this cluster. */
export async function relatedOwner(store: RemoteStore, keys: Keyring, signal: AbortSignal): Promise<Owner | undefined> {
  const sealed = await fetchOwner(store, signal);
  return sealed && (await decodeOwner(sealed, keys));
}

/** Undefined if another cluster owns the remote. */
export async function unlessForeign<Result>(work: Promise<Result>): Promise<Result | undefined> {
  try {
    return await work;
  } catch (error) {
    if (hasCode(error, "remote-foreign")) return undefined;
    throw error;
  }
}

/** Frees the prefix, unless another cluster owns it. */
export async function releaseOwner(store: RemoteStore, self: Owner, signal: AbortSignal): Promise<void> {
  if ((await relatedOwner(store, self.keys, signal))?.clusterId !== self.clusterId) return;
  for await (const marks of listObjects(store, marksPrefix, signal))
    await store.delete(
      marks.map(({ key }) => key),
      signal,
    );
  await store.delete([ownerKey, keyChainKey], signal);
}

async function fetchOwner(store: RemoteStore, signal: AbortSignal): Promise<Uint8Array | undefined> {
  try {
    await using reader = new ByteReader(store.get(ownerKey, undefined, signal));
    const bytes = await reader.take(maxOwnerBytes);
    const sealed = bytes.subarray(0, -checksumBytes);
    if (hash("sha256", sealed, "buffer").equals(bytes.subarray(-checksumBytes))) return sealed;
  } catch (error) {
    if (hasCode(error, "remote-not-found")) return undefined;
    throw error;
  }
  throw new DepositoError(
    "remote-damaged",
    `the remote's object "${ownerKey}" is damaged: if that persists, delete it, and the cluster writes it again`,
  );
}

async function encodeOwner(owner: Owner, random: RandomSource): Promise<Buffer> {
  const { clusterId, keys, mirrorId } = owner;
  const ids = { clusterId: random.uuid(), ownerId: clusterId };
  const plain = Buffer.from(JSON.stringify({ ...ids, keys: encodeKeyring(keys), mirrorId }));
  const sealed = Buffer.concat(await Array.fromAsync(sealStream(keys, ownerKey, [plain], random)));
  return Buffer.concat([sealed, hash("sha256", sealed, "buffer")]);
}

async function decodeOwner(sealed: Uint8Array, keys: Keyring): Promise<Owner | undefined> {
  try {
    const plain = Buffer.concat(await Array.fromAsync(openStream(keys, ownerKey, [sealed])));
    const fields = JSON.parse(plain.toString()) as OwnerFields;
    const { mirrorId } = fields;
    const owner = {
      clusterId: fields.ownerId ?? fields.clusterId,
      keys: decodeKeyring(fields.keys),
      ...(mirrorId !== undefined && { mirrorId }),
    };
    return fields.ownerId === undefined ? { ...owner, hasOldForm: true } : owner;
  } catch (error) {
    if (hasCode(error, "remote-damaged")) return undefined;
    throw error;
  }
}
