/**
 * Checks a write against the quotas of its client and its bucket. Current files and S3 versions count towards both.
 *
 * The undo history uses what is left of the client's quota, and is evicted when a write needs the space. Only a
 * full-access key's own write may cause that, and never a revert. A bucket's quota ignores the undo history, and so
 * never causes an eviction.
 */
import type { CompletedUpload } from "../commands/command-types.ts";
import { bucketOf } from "../folders/folder.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { hasFeature } from "../model/level.ts";
import { uploadTargetName } from "../model/multipart-names.ts";
import { type FileName, isHidden } from "../model/names.ts";
import { refuse } from "../model/preconditions.ts";
import { sizeOf } from "../model/seal.ts";
import type { CatalogView, ClientTotals, FileRecord, Outcome } from "../model/types.ts";
import { addBucketTotals, bucketOfFile, readBucketTotals } from "../tables/bucket-totals.ts";
import { readFile, readLevel } from "../tables/read-rows.ts";
import { addToClient, noClientTotals, type TotalsDelta } from "../tables/totals.ts";
import { asNoncurrent } from "../versions/write-history.ts";
import { isEvictable } from "./destruction-guards.ts";
import { type WriteTarget, writeTargetOf } from "./make-current.ts";

/** The bytes that a write brings to a name. */
interface IncomingBytes {
  /** The plain size: encryption costs no quota. */
  readonly sizeBytes: number;
  /** The version whose bytes move to this name; undefined for new bytes. */
  readonly source?: FileRecord | undefined;
  /** The multipart upload that the bytes complete, or are a part of. */
  readonly completes?: CompletedUpload | undefined;
}

/** Refuses a write that would exceed a quota. `pending` has the changes decided since the totals were last written. */
export function refuseOverQuota(
  view: CatalogView,
  target: WriteTarget,
  incoming: IncomingBytes,
  pending?: TotalsDelta,
): Outcome | undefined {
  return (
    refuseOverClientQuota(target, incoming, pending?.clients.get(target.clientId)) ??
    refuseOverBucketQuota(view, target, incoming, pending)
  );
}

/** What a write takes out of a quota that counts the versions for which `counts` holds. */
function releasedBytes(
  target: WriteTarget,
  counts: (file: FileRecord | undefined) => boolean,
): { readonly displacedBytes: number; readonly freedBytes: number } {
  const { current, displaced } = target;
  return {
    displacedBytes: displaced === undefined || counts(target.afterDisplacement) ? 0 : sizeOf(displaced),
    freedBytes: current === undefined || counts(asNoncurrent(target, current, "replaced")) ? 0 : sizeOf(current),
  };
}

function refuseOverClientQuota(
  target: WriteTarget,
  incoming: IncomingBytes,
  pendingTotals: ClientTotals = noClientTotals,
): Outcome | undefined {
  const { client, actor, isStrict, isRevert } = target;
  if (client?.quotaBytes === undefined) return undefined;
  const { bytes, noncurrent, versionBytes = 0 } = addToClient(client, pendingTotals, 1);
  const { sizeBytes, source } = incoming;
  const partsBytes = incoming.completes?.partsBytes ?? 0;
  const mayEvict = !actor.isLimited && !(isStrict && isRevert);
  const countsTowardsQuota = (file: FileRecord | undefined) => file !== undefined && !(mayEvict && isEvictable(file));
  const { displacedBytes, freedBytes } = releasedBytes(target, countsTowardsQuota);
  const historyBytes = (mayEvict ? versionBytes : (noncurrent?.bytes ?? 0)) - displacedBytes;
  const addedBytes = (countsTowardsQuota(source) ? 0 : sizeBytes) - freedBytes - partsBytes;
  // Parts cause no eviction, but the file that they become does.
  const endangersUndo = isStrict && !mayEvict && (noncurrent?.bytes ?? 0) > versionBytes;
  // A write that needs no additional space is accepted even if the quota has been lowered below current usage.
  const needsNoSpace = addedBytes + (endangersUndo ? partsBytes : 0) <= displacedBytes;
  if (needsNoSpace || bytes + historyBytes + addedBytes <= client.quotaBytes)
    return refuseEvictionOfReplaced(target, source === undefined || isEvictable(source) ? sizeBytes : 0, pendingTotals);
  const used = `the client may store ${client.quotaBytes} bytes, and has ${bytes - freedBytes} besides this file`;
  const history = mayEvict
    ? "noncurrent S3 versions"
    : `noncurrent versions, which ${actor.isLimited ? "this key" : "a revert"} may not evict`;
  return refuse(
    "not-enough-space",
    historyBytes === 0 ? used : `${used}, and ${historyBytes} in ${history}: delete some`,
  );
}

/** By how much a write changes what counts towards the quota of its name's bucket. */
export function bucketGrowthOf(target: WriteTarget, { sizeBytes, source }: IncomingBytes): number {
  const counts = (file: FileRecord | undefined) =>
    file !== undefined && !isEvictable(file) && bucketOfFile(file) === bucketOf(target.name);
  const { displacedBytes, freedBytes } = releasedBytes(target, counts);
  return (counts(source) ? 0 : sizeBytes) - freedBytes - displacedBytes;
}

/**
 * A part is refused if its object would not fit even now, were it made of all the parts in the bucket. Other writes
 * ignore parts, so an abandoned upload does not block them. The refusal has no figures: the key may not see them.
 */
function refuseOverBucketQuota(
  view: CatalogView,
  target: WriteTarget,
  incoming: IncomingBytes,
  pending: TotalsDelta | undefined,
): Outcome | undefined {
  const { clientId } = target;
  if (target.client?.folders === undefined) return undefined;
  const upload =
    isHidden(target.name) && incoming.completes ? readFile(view, clientId, incoming.completes.name) : undefined;
  const name = upload === undefined ? target.name : (uploadTargetName(upload) as FileName);
  const bucket = isHidden(name) ? "" : bucketOf(name);
  const quotaBytes = readFolderRow(view, clientId, bucket)?.settings?.quotaBytes;
  if (quotaBytes === undefined) return undefined;
  const stored = readBucketTotals(view, clientId, bucket);
  const change = pending?.buckets.get(clientId)?.get(bucket);
  const { current, versions, uploads } = change === undefined ? stored : addBucketTotals(stored, change);
  // A write that needs no additional space is accepted even if the quota has been lowered below current usage.
  const fits = (addedBytes: number) => addedBytes <= 0 || current.bytes + versions.bytes + addedBytes <= quotaBytes;
  const problem = `this would exceed the quota of the bucket ${bucket.slice(0, -1)}`;
  const raise = `or raise the quota with \`deposito bucket set ${bucket.slice(0, -1)} --quota SIZE\``;
  if (upload === undefined)
    return fits(bucketGrowthOf(target, incoming))
      ? undefined
      : refuse("bucket-full", `${problem}: delete some of its files or S3 versions, ${raise}`);
  const replacedBytes = target.current && sizeOf(target.current);
  // A CRC digest differs with each write, so only the size shows that a part may have been sent again.
  if (replacedBytes === incoming.sizeBytes && hasFeature(readLevel(view), "resentParts")) return undefined;
  const otherPartsBytes = Math.max(0, uploads.bytes - (replacedBytes ?? 0));
  const object = writeTargetOf(view, target, { clientId, ...target.time }, name);
  return fits(bucketGrowthOf(object, { sizeBytes: otherPartsBytes + incoming.sizeBytes }))
    ? undefined
    : refuse("bucket-full", `${problem}: delete some of its files or S3 versions, abort unfinished uploads, ${raise}`);
}

/**
 * Refuses a revert if the content that it replaces or deletes would be evicted, as it is when the quota has been lowered.
 * `addedBytes` is what the revert adds to the current files.
 */
export function refuseEvictionOfReplaced(
  target: WriteTarget,
  addedBytes: number,
  pendingTotals: ClientTotals = noClientTotals,
): Outcome | undefined {
  const { client, current, isStrict, isRevert } = target;
  if (client?.quotaBytes === undefined || !isStrict || !isRevert || current === undefined) return undefined;
  const replaced = asNoncurrent(target, current, "replaced");
  const { bytes, versionBytes = 0 } = addToClient(client, pendingTotals, 1);
  const neededBytes = bytes + versionBytes + addedBytes;
  if (replaced === undefined || !isEvictable(replaced) || neededBytes <= client.quotaBytes) return undefined;
  return refuse(
    "not-enough-space",
    `the client may store ${client.quotaBytes} bytes, and needs ${neededBytes} to keep what this revert replaces: delete some files first`,
  );
}
