/**
 * Writes bucket settings in the old format while an upgraded cluster is still at level 3. Settings go into the metadata
 * of an empty marker file, and all rules of a client go into one row. `catalog/folders/legacy-folders.ts` reads them.
 */
import { isDeepStrictEqual } from "node:util";
import { hasCode } from "../../base/errors.ts";
import { refuseByVersioning } from "../../catalog/apply/prechecks.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { applyPatch, type BucketChange, bucketOf, publicBlocks } from "../../catalog/folders/folder.ts";
import { lifecycleOf, markerFields } from "../../catalog/folders/legacy-folders.ts";
import { readFolder } from "../../catalog/folders/read-folders.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import { compareNames, parseFileName } from "../../catalog/model/names.ts";
import type { FileAttributes } from "../../catalog/model/types.ts";
import { type PublicationChange, readPublications } from "../../catalog/tables/publications.ts";
import { readClient, readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import {
  type FolderRules,
  keepsVersionsForever,
  type Rules,
  readRules,
  rulesDigest,
} from "../../catalog/tables/rules.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { requireConfigure } from "../request/permissions.ts";
import { proposeOnce, proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { checkRulesSize } from "./limits.ts";
import type {
  CreateBucketContext,
  DeleteBucketContext,
  FolderOptions,
  NewBucket,
  VersioningChange,
} from "./options.ts";

const unconditional = { ifMatch: undefined, ifNoneMatch: undefined };

export function isLegacyLevel({ replication }: Pick<ServiceOptions, "replication">): boolean {
  return !hasFolderAndVersionRows(readLevel(replication.catalog));
}

/**
 * Runs `write` if the cluster is at level 3. Returns false if it is at level 4 or reached it during the write; the
 * caller must then write the new format.
 */
export async function tryLegacyWrite(options: FolderOptions, write: () => Promise<void>): Promise<boolean> {
  if (!isLegacyLevel(options)) return false;
  try {
    await write();
  } catch (error) {
    if (isLegacyLevel(options) || !hasCode(error, "no-quorum")) throw error;
  }
  return isLegacyLevel(options);
}

/**
 * Creates a bucket at level 3. The marker file is written first, because it decides between concurrent creations. A
 * retry completes the remaining steps.
 */
export async function createMarkedBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { settings = {}, hasLocks, listedAs }: NewBucket,
  context: CreateBucketContext,
): Promise<void> {
  const { replication, clock } = options;
  if (!(await depositMarker(options, grant, bucket, attributesWith({}, settings), context))) return;
  const target = { clientId: grant.clientId, folder: bucket };
  const propose = (command: CommandOf<"set-rules" | "set-publication" | "set-bucket">) =>
    proposeSetting(replication, command, context.step?.(command.type) ?? { isAborted: context.isAborted }, grant);
  if (hasLocks !== undefined) await propose({ type: "set-rules", ...target, s3Versions: "enabled", hasLocks });
  if (listedAs !== undefined)
    await propose({ type: "set-publication", ...target, name: listedAs, isListedByAcl: true });
  // If the level was raised in the meantime, the migration may have missed the marker file.
  if (!isLegacyLevel(options)) await propose({ type: "set-bucket", ...target, change: settings, at: clock.wallMs() });
}

export async function setInMarker(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketChange,
  context: SettingContext,
): Promise<void> {
  const { replication, files, clock } = options;
  const { clientId } = grant;
  const withoutId = { isAborted: context.isAborted };
  if (change.blocks !== undefined) await copyBlocks(options, grant, bucket, change.blocks ?? [], withoutId);
  const name = parseFileName(bucket);
  const attributes = attributesWith(readFile(replication.catalog, clientId, name)?.attributes ?? {}, change);
  try {
    // Edit rather than replace: a file with this name may have content, which must be kept.
    await files.edit({ grant, name, metadata: { attributes }, preconditions: unconditional, ...contextOf(context) });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
    if (!(await depositMarker(options, grant, bucket, attributes, withoutId)))
      return await setInMarker(options, grant, bucket, change, withoutId);
  }
  // The edit has used the request's command id, so the caller's level 4 command would be mistaken for a retry.
  if (!isLegacyLevel(options)) {
    const command = { type: "set-bucket", clientId, folder: bucket, change, at: clock.wallMs() } as const;
    await proposeSetting(replication, command, withoutId, grant);
  }
}

/**
 * At level 3, each publication keeps a copy of its bucket's public access blocks. Otherwise anyone allowed to delete
 * the marker file could lift them.
 */
export function withBlocks(options: FolderOptions, grant: Grant, folder: string): PublicationChange {
  if (!isLegacyLevel(options)) return {};
  const { blocks = [] } = readFolder(options.replication.catalog, grant.clientId, bucketOf(folder))?.settings ?? {};
  return blocks.length === 0 ? {} : { blocks };
}

async function copyBlocks(
  { replication }: FolderOptions,
  grant: Grant,
  bucket: string,
  blocks: readonly string[],
  context: SettingContext,
): Promise<void> {
  const { clientId } = grant;
  const command = { type: "set-publication", clientId, blocks: blocks.length > 0 ? blocks : null } as const;
  for (const { folder } of readPublications(replication.catalog, clientId))
    if (folder.startsWith(bucket)) await proposeSetting(replication, { ...command, folder }, context, grant);
}

/**
 * Checks that object lock has versioning enabled, which the catalog does not enforce at level 3, and creates the marker
 * file.
 * @throws {DepositoError} `precondition-failed`
 */
export async function prepareVersioning(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: VersioningChange,
): Promise<void> {
  const before = readFolder(options.replication.catalog, grant.clientId, bucket)?.rules;
  const refusal = refuseByVersioning(applyPatch<Rules>(before, change), change);
  if (refusal?.type === "refused") throw refusalError(refusal);
  await ensureBucketMarker(options, grant, bucket);
}

/**
 * At level 3, rules alone do not make a bucket exist. The marker file keeps a bucket with rules in existence after its
 * last object is deleted.
 */
export async function ensureBucketMarker(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  if (readFile(options.replication.catalog, grant.clientId, parseFileName(bucket)) === undefined)
    await depositMarker(options, grant, bucket, {}, {});
}

/**
 * Builds the command that rewrites all rules of the client, replacing the bucket's rules with `rules`.
 * @throws {DepositoError} `limit-reached` if they do not fit into one command
 */
export function withBucketRules(
  { replication: { catalog } }: FolderOptions,
  { clientId }: Grant,
  bucket: string,
  rules: readonly FolderRules[],
): CommandOf<"replace-rules"> {
  const before = readRules(catalog, readClient(catalog, clientId));
  // Level 3 does not store delete markers; they disappear with their versions and need no expiry rule.
  const bucketRules = rules
    .map(({ expiresLoneMarkers: _, ...known }) => known)
    .filter((each) => Object.keys(each).length > 1);
  const all = [...before.filter(({ folder }) => bucketOf(folder) !== bucket), ...bucketRules].toSorted((one, other) =>
    compareNames(one.folder, other.folder),
  );
  checkRulesSize(all, before, "all folders");
  return { type: "replace-rules", clientId, seen: rulesDigest(before), rules: all };
}

/** Deletes a bucket at level 3. The caller has checked that it is empty. */
export async function deleteMarkedBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { whenEmpty, ...context }: DeleteBucketContext,
): Promise<void> {
  const { replication, files } = options;
  const { clientId } = grant;
  const isPublished = readFolder(replication.catalog, clientId, bucket)?.publication !== undefined;
  if (isPublished) requireConfigure(grant, bucket, "publish folders");
  await removeBucketRules(options, grant, bucket);
  await whenEmpty?.();
  const withoutId = { isAborted: context.isAborted };
  const unpublish = { type: "set-publication", clientId, folder: bucket, name: null } as const;
  if (isPublished) await proposeSetting(replication, unpublish, withoutId, grant);
  if (!isLegacyLevel(options)) return;
  try {
    await files.remove(parseFileName(bucket), { grant, ...unconditional, ...contextOf(context) });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
  }
}

/**
 * Removes the bucket's rules, but keeps any undo history retention that was not set through S3, so that deleted files
 * stay restorable for that long.
 */
async function removeBucketRules(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  const { replication } = options;
  for (;;) {
    const all = readRules(replication.catalog, readClient(replication.catalog, grant.clientId));
    const before = all.filter(({ folder }) => folder.startsWith(bucket));
    const s3Rules = lifecycleOf(before.find(({ folder }) => folder === bucket)).flatMap(({ effect }) => effect ?? []);
    const after = before.flatMap((each) => {
      const { folder, s3VersionsMs } = each;
      const isSetByS3 =
        s3Rules.some((rule) => rule.folder === folder && rule.s3VersionsMs !== undefined) &&
        s3Rules.some((rule) => folder.startsWith(rule.folder) && rule.s3VersionsMs === s3VersionsMs);
      return s3VersionsMs === undefined || isSetByS3 || keepsVersionsForever(each) ? [] : { folder, s3VersionsMs };
    });
    if (isDeepStrictEqual(after, before)) return;
    requireConfigure(grant, bucket, "change the rules of folders");
    const outcome = await proposeOnce(replication, withBucketRules(options, grant, bucket, after), {}, grant);
    if (outcome.type !== "refused") return;
    if (outcome.code !== "precondition-failed") throw refusalError(outcome);
  }
}

/** Returns the attributes to set on the marker file to apply `change`. */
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
    ...(isChanged && { metadata: applyPatch<Record<string, string>>(metadata, texts) ?? {} }),
  };
}

/** Creates the marker file. Returns false, and changes nothing, if the bucket already has one. */
async function depositMarker(
  { files }: FolderOptions,
  grant: Grant,
  bucket: string,
  attributes: FileAttributes,
  context: SettingContext,
): Promise<boolean> {
  try {
    await files.deposit({
      grant,
      name: parseFileName(bucket),
      body: emptyBody(),
      declaredBytes: 0,
      declaredSha256: undefined,
      metadata: { contentType: "application/x-directory", attributes },
      preconditions: { ifMatch: undefined, ifNoneMatch: { type: "any" } },
      expectsContinue: false,
      ...contextOf(context),
      sendContinue: () => undefined,
    });
    return true;
  } catch (error) {
    if (hasCode(error, "precondition-failed")) return false;
    throw error;
  }
}

function contextOf({ isAborted = () => false, idempotency }: SettingContext) {
  return { isAborted, idempotency };
}

async function* emptyBody(): AsyncGenerator<Uint8Array> {}
