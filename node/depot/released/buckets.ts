/**
 * How the settings of buckets are written while the cluster has level 3: into the metadata of an empty marker file, and into one
 * row with all rules of the client. `catalog/released/folders.ts` reads them.
 */
import { isDeepStrictEqual } from "node:util";
import { hasCode } from "../../base/errors.ts";
import type { FileAttributes } from "../../catalog/attributes.ts";
import { refuseByVersioning } from "../../catalog/folders/decide-folders.ts";
import { type BucketChange, bucketOf, patched, publicBlocks } from "../../catalog/folders/folder.ts";
import { readFolder } from "../../catalog/folders/lookup.ts";
import { hasStoredModel } from "../../catalog/level.ts";
import { parseFileName } from "../../catalog/names.ts";
import { type PublicationChange, readPublications } from "../../catalog/publications.ts";
import { refusalError } from "../../catalog/refusal-error.ts";
import { lifecycleOf, markerFields } from "../../catalog/released/folders.ts";
import { type FolderRules, keepsOnlyVersions, markOfRules, type Rules, readRules } from "../../catalog/rules.ts";
import { readClient, readFile, readLevel } from "../../catalog/tables.ts";
import type { CommandOf } from "../../catalog/types.ts";
import { requireWhole } from "../allowed.ts";
import type { AskedCreation, NewBucket, VersioningChange } from "../folders/buckets.ts";
import type { BucketDeletion } from "../folders/delete-bucket.ts";
import { requireSmallRules } from "../folders/limits.ts";
import type { FolderOptions } from "../folders/options.ts";
import type { Grant } from "../grant.ts";
import type { DepotOptions } from "../options.ts";
import { type AskedSetting, orderOnce, orderSetting } from "../order-once.ts";

const unconditional = { ifMatch: undefined, ifNoneMatch: undefined };

export function isReleased({ replication }: Pick<DepotOptions, "replication">): boolean {
  return !hasStoredModel(readLevel(replication.catalog));
}

/** Writes if the cluster has level 3. False: it has level 4, or got it during the write, so the caller writes the new way. */
export async function wroteAtLevel3(options: FolderOptions, write: () => Promise<void>): Promise<boolean> {
  if (!isReleased(options)) return false;
  try {
    await write();
  } catch (error) {
    if (isReleased(options) || !hasCode(error, "no-quorum")) throw error;
  }
  return isReleased(options);
}

/** The marker file decides between concurrent creations, so it comes first. A retry finishes the other steps. */
export async function createMarkedBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { settings = {}, hasLocks, listedAs }: NewBucket,
  asked: AskedCreation,
): Promise<void> {
  const { replication, clock } = options;
  if (!(await depositMarker(options, grant, bucket, attributesWith({}, settings), asked))) return;
  const of = { clientId: grant.clientId, folder: bucket };
  const order = (command: CommandOf<"set-rules" | "set-publication" | "set-bucket">) =>
    orderSetting(replication, command, asked.step?.(command.type) ?? { hasLeft: asked.hasLeft }, grant);
  if (hasLocks !== undefined) await order({ type: "set-rules", ...of, s3Versions: "enabled", hasLocks });
  if (listedAs !== undefined) await order({ type: "set-publication", ...of, name: listedAs, isListedByAcl: true });
  // The marker file may have come too late to be migrated.
  if (!isReleased(options)) await order({ type: "set-bucket", ...of, change: settings, at: clock.wallMs() });
}

export async function setInMarker(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketChange,
  asked: AskedSetting,
): Promise<void> {
  const { replication, files, clock } = options;
  const { clientId } = grant;
  const unnamed = { hasLeft: asked.hasLeft };
  if (change.blocks !== undefined) await copyBlocks(options, grant, bucket, change.blocks ?? [], unnamed);
  const name = parseFileName(bucket);
  const attributes = attributesWith(readFile(replication.catalog, clientId, name)?.attributes ?? {}, change);
  try {
    // A file of this name may have bytes, which stay.
    await files.edit({ grant, name, terms: { attributes }, preconditions: unconditional, ...contextOf(asked) });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
    if (!(await depositMarker(options, grant, bucket, attributes, unnamed)))
      return await setInMarker(options, grant, bucket, change, unnamed);
  }
  // The edit has used up the request's id, so the caller's command would pass for a repetition.
  if (!isReleased(options)) {
    const command = { type: "set-bucket", clientId, folder: bucket, change, at: clock.wallMs() } as const;
    await orderSetting(replication, command, unnamed, grant);
  }
}

/** Publications keep a copy of their bucket's blocks: otherwise whoever may delete the marker file would lift them. */
export function withBlocks(options: FolderOptions, grant: Grant, folder: string): PublicationChange {
  if (!isReleased(options)) return {};
  const { blocks = [] } = readFolder(options.replication.catalog, grant.clientId, bucketOf(folder))?.settings ?? {};
  return blocks.length === 0 ? {} : { blocks };
}

async function copyBlocks(
  { replication }: FolderOptions,
  grant: Grant,
  bucket: string,
  blocks: readonly string[],
  asked: AskedSetting,
): Promise<void> {
  const { clientId } = grant;
  const command = { type: "set-publication", clientId, blocks: blocks.length > 0 ? blocks : null } as const;
  for (const { folder } of readPublications(replication.catalog, clientId))
    if (folder.startsWith(bucket)) await orderSetting(replication, { ...command, folder }, asked, grant);
}

/** The log of level 3 does not check that locks have versions. @throws {DepositoError} `precondition-failed` */
export async function prepareVersioning(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: VersioningChange,
): Promise<void> {
  const before = readFolder(options.replication.catalog, grant.clientId, bucket)?.rules;
  const refusal = refuseByVersioning(patched<Rules>(before, change), change);
  if (refusal?.type === "refused") throw refusalError(refusal);
  await keepBucket(options, grant, bucket);
}

/** Rules make no bucket at level 3, and one that has some shall outlast its objects. */
export async function keepBucket(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  if (readFile(options.replication.catalog, grant.clientId, parseFileName(bucket)) === undefined)
    await depositMarker(options, grant, bucket, {}, {});
}

/** All rules of the client with these in place of the bucket's. @throws {DepositoError} `limit-reached`: no command could carry them */
export function withBucketRules(
  { replication: { catalog } }: FolderOptions,
  { clientId }: Grant,
  bucket: string,
  rules: readonly FolderRules[],
): CommandOf<"replace-rules"> {
  const before = readRules(catalog, readClient(catalog, clientId));
  // Delete markers are not stored at this level, and go with their versions.
  const own = rules.map(({ expiresLoneMarkers: _, ...known }) => known).filter((each) => Object.keys(each).length > 1);
  const all = [...before.filter(({ folder }) => bucketOf(folder) !== bucket), ...own].toSorted((one, other) =>
    Buffer.compare(Buffer.from(one.folder), Buffer.from(other.folder)),
  );
  requireSmallRules(all, before, "all folders");
  return { type: "replace-rules", clientId, seen: markOfRules(before), rules: all };
}

/** Of a bucket that was found empty. */
export async function deleteMarkedBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { whenEmpty, ...asked }: BucketDeletion,
): Promise<void> {
  const { replication, files } = options;
  const { clientId } = grant;
  const isPublished = readFolder(replication.catalog, clientId, bucket)?.publication !== undefined;
  if (isPublished) requireWhole(grant, "publish folders");
  await endRules(options, grant, bucket);
  await whenEmpty?.();
  const unnamed = { hasLeft: asked.hasLeft };
  const unpublish = { type: "set-publication", clientId, folder: bucket, name: null } as const;
  if (isPublished) await orderSetting(replication, unpublish, unnamed, grant);
  if (!isReleased(options)) return;
  try {
    await files.remove(parseFileName(bucket), { grant, ...unconditional, ...contextOf(asked) });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
  }
}

/** What was in the bucket can be restored for as long as others than S3 have set. */
async function endRules(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  const { replication } = options;
  for (;;) {
    const all = readRules(replication.catalog, readClient(replication.catalog, grant.clientId));
    const before = all.filter(({ folder }) => folder.startsWith(bucket));
    const ofS3 = lifecycleOf(before.find(({ folder }) => folder === bucket)).flatMap(({ asks }) => asks ?? []);
    const after = before.flatMap((each) => {
      const { folder, keepFormerMs } = each;
      const isOfS3 =
        ofS3.some((rule) => rule.folder === folder && rule.keepFormerMs !== undefined) &&
        ofS3.some((rule) => folder.startsWith(rule.folder) && rule.keepFormerMs === keepFormerMs);
      return keepFormerMs === undefined || isOfS3 || keepsOnlyVersions(each) ? [] : { folder, keepFormerMs };
    });
    if (isDeepStrictEqual(after, before)) return;
    requireWhole(grant, "change the rules of folders");
    const outcome = await orderOnce(replication, withBucketRules(options, grant, bucket, after), {}, grant);
    if (outcome.type !== "refused") return;
    if (outcome.code !== "precondition-failed") throw refusalError(outcome);
  }
}

/** The attributes that an edit of the marker file names for this change. */
function attributesWith({ metadata }: FileAttributes, change: BucketChange): FileAttributes {
  const { tags, cors, ownership, blocks, isSuspended } = change;
  const texts = {
    [markerFields.cors]: cors,
    [markerFields.ownership]: ownership && JSON.stringify({ Rule: { ObjectOwnership: ownership } }),
    [markerFields.blocks]:
      blocks && JSON.stringify(Object.fromEntries(publicBlocks.map((block) => [block, blocks.includes(block)]))),
    [markerFields.isSuspended]: isSuspended && '"Suspended"',
  };
  const isChanged = Object.values(texts).some((text) => text !== undefined);
  return {
    ...(tags !== undefined && { tags: tags ?? {} }),
    ...(isChanged && { metadata: patched<Record<string, string>>(metadata, texts) ?? {} }),
  };
}

/** False: the bucket has a marker file already, which stays as it is. */
async function depositMarker(
  { files }: FolderOptions,
  grant: Grant,
  bucket: string,
  attributes: FileAttributes,
  asked: AskedSetting,
): Promise<boolean> {
  try {
    await files.deposit({
      grant,
      name: parseFileName(bucket),
      body: nothing(),
      declaredBytes: 0,
      declaredSha256: undefined,
      terms: { contentType: "application/x-directory", attributes },
      preconditions: { ifMatch: undefined, ifNoneMatch: { type: "any" } },
      bodyAwaited: false,
      ...contextOf(asked),
      wantBody: () => undefined,
    });
    return true;
  } catch (error) {
    if (hasCode(error, "precondition-failed")) return false;
    throw error;
  }
}

function contextOf({ hasLeft = () => false, commands }: AskedSetting) {
  return { hasLeft, commands };
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
