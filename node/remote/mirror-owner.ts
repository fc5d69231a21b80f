/**
 * Says whether a cluster may write and delete on a mirror, whose `owner` (`owner.ts`) has the mirror's id too.
 *
 * A mirror has no marks of its own: only the cluster that owns the backup copies it. A cluster that is restored from
 * the mirror, or promotes it, writes `owner` without that id, and the copying ends.
 */

import { DepositoError, hasCode } from "../base/errors.ts";
import type { ClusterId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import type { Keyring } from "./format/keyring.ts";
import { ownerKey } from "./layout.ts";
import { hasLaterMark } from "./marks.ts";
import { claimOwner, type Owner, relatedOwner } from "./owner.ts";
import type { RemoteStore } from "./types.ts";

export interface MirrorClaim {
  /** This cluster, and then those that it was restored from. */
  readonly clusterIds: readonly [ClusterId, ...ClusterId[]];
  readonly mirrorId: number;
  readonly otherMirrorIds: readonly number[];
  /** See `MirrorRecord.unclaimedAt`. The backup must have a later mark by now, in case this store is the backup. */
  readonly unclaimedAt: string | undefined;
}

/** @throws {DepositoError} `remote-foreign`, and the errors of `RemoteStore` */
export async function claimMirror(
  store: RemoteStore,
  { keys, ...claim }: MirrorClaim & { readonly keys: Keyring },
  random: RandomSource,
  signal: AbortSignal,
): Promise<{ readonly wasOwnerless: boolean }> {
  const { clusterIds, mirrorId, unclaimedAt } = claim;
  const found = await findMirrorOwner(store, keys, signal);
  const isOwn = typeof found === "object" && found.mirrorId === mirrorId;
  if (typeof found === "object" && !(clusterIds.includes(found.clusterId) && (isOwn || mayClaim(found, claim))))
    throw foreign();
  // Whatever has become of its `owner`, only a backup has new marks.
  if (!isOwn && (await hasLaterMark(store, unclaimedAt ?? "", signal))) throw foreign();
  const self = { clusterId: clusterIds[0], keys, mirrorId } as const;
  await claimOwner(store, { self, found }, random, signal);
  return { wasOwnerless: typeof found !== "object" };
}

/** A former backup, a mirror that was removed, or a copy that somebody has made by hand. */
function mayClaim({ mirrorId }: Owner, { unclaimedAt, otherMirrorIds }: MirrorClaim): boolean {
  return unclaimedAt !== undefined && (mirrorId === undefined || !otherMirrorIds.includes(mirrorId));
}

async function findMirrorOwner(
  store: RemoteStore,
  keys: Keyring,
  signal: AbortSignal,
): Promise<Owner | "damaged" | undefined> {
  try {
    const owner = await relatedOwner(store, keys, signal);
    if (owner !== undefined) return owner;
  } catch (error) {
    if (hasCode(error, "remote-damaged")) return "damaged";
    throw error;
  }
  if ((await store.list(ownerKey, undefined, signal)).objects.some(({ key }) => key === ownerKey)) throw foreign();
  return undefined;
}

function foreign(): DepositoError {
  return new DepositoError(
    "remote-foreign",
    "this store is a backup or another mirror, so nothing is copied there: remove this mirror, which deletes nothing",
  );
}
