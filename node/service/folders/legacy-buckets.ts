/**
 * How the settings of buckets are written while the cluster has level 3: into the metadata of an empty marker file, and into one
 * row with all rules of the client. `catalog/folders/legacy-folders.ts` reads them.
 */
import { isDeepStrictEqual } from "node:util";
import { hasCode } from "../../base/errors.ts";
import { refuseByVersioning } from "../../catalog/apply/decide-folders.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { applyPatch, type BucketChange, bucketOf, publicBlocks } from "../../catalog/folders/folder.ts";
import { lifecycleOf, markerFields } from "../../catalog/folders/legacy-folders.ts";
import { readFolder } from "../../catalog/folders/read-folders.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import { parseFileName } from "../../catalog/model/names.ts";
import type { FileAttributes } from "../../catalog/model/types.ts";
import { type PublicationChange, readPublications } from "../../catalog/tables/publications.ts";
import { readClient, readFile, readLevel } from "../../catalog/tables/read-rows.ts";
import { type FolderRules, keepsOnlyVersions, type Rules, readRules, rulesDigest } from "../../catalog/tables/rules.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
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

/** Writes if the cluster has level 3. False: it has level 4, or got it during the write, so the caller writes the new way. */
export async function tryLegacyWrite(options: FolderOptions, write: () => Promise<void>): Promise<boolean> {
  if (!isLegacyLevel(options)) return false;
  try {
    await write();
  } catch (error) {
    if (isLegacyLevel(options) || !hasCode(error, "no-quorum")) throw error;
  }
  return isLegacyLevel(options);
}

/** The marker file decides between concurrent creations, so it comes first. A retry finishes the other steps. */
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
  // The marker file may have come too late to be migrated.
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
    // A file of this name may have bytes, which stay.
    await files.edit({ grant, name, metadata: { attributes }, preconditions: unconditional, ...contextOf(context) });
  } catch (error) {
    if (!hasCode(error, "file-not-found")) throw error;
    if (!(await depositMarker(options, grant, bucket, attributes, withoutId)))
      return await setInMarker(options, grant, bucket, change, withoutId);
  }
  // The edit has used up the request's id, so the caller's command would pass for a repetition.
  if (!isLegacyLevel(options)) {
    const command = { type: "set-bucket", clientId, folder: bucket, change, at: clock.wallMs() } as const;
    await proposeSetting(replication, command, withoutId, grant);
  }
}

/** Publications keep a copy of their bucket's blocks: otherwise whoever may delete the marker file would lift them. */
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

/** The log of level 3 does not check that locks have versions. @throws {DepositoError} `precondition-failed` */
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

/** Rules make no bucket at level 3, and one that has some shall outlast its objects. */
export async function ensureBucketMarker(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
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
  const bucketRules = rules
    .map(({ expiresLoneMarkers: _, ...known }) => known)
    .filter((each) => Object.keys(each).length > 1);
  const all = [...before.filter(({ folder }) => bucketOf(folder) !== bucket), ...bucketRules].toSorted((one, other) =>
    Buffer.compare(Buffer.from(one.folder), Buffer.from(other.folder)),
  );
  checkRulesSize(all, before, "all folders");
  return { type: "replace-rules", clientId, seen: rulesDigest(before), rules: all };
}

/** Of a bucket that was found empty. */
export async function deleteMarkedBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { whenEmpty, ...context }: DeleteBucketContext,
): Promise<void> {
  const { replication, files } = options;
  const { clientId } = grant;
  const isPublished = readFolder(replication.catalog, clientId, bucket)?.publication !== undefined;
  if (isPublished) requireFullAccess(grant, "publish folders");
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

/** What was in the bucket can be restored for as long as others than S3 have set. */
async function removeBucketRules(options: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  const { replication } = options;
  for (;;) {
    const all = readRules(replication.catalog, readClient(replication.catalog, grant.clientId));
    const before = all.filter(({ folder }) => folder.startsWith(bucket));
    const s3Rules = lifecycleOf(before.find(({ folder }) => folder === bucket)).flatMap(({ asks }) => asks ?? []);
    const after = before.flatMap((each) => {
      const { folder, keepFormerMs } = each;
      const isOfS3 =
        s3Rules.some((rule) => rule.folder === folder && rule.keepFormerMs !== undefined) &&
        s3Rules.some((rule) => folder.startsWith(rule.folder) && rule.keepFormerMs === keepFormerMs);
      return keepFormerMs === undefined || isOfS3 || keepsOnlyVersions(each) ? [] : { folder, keepFormerMs };
    });
    if (isDeepStrictEqual(after, before)) return;
    requireFullAccess(grant, "change the rules of folders");
    const outcome = await proposeOnce(replication, withBucketRules(options, grant, bucket, after), {}, grant);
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
    ...(isChanged && { metadata: applyPatch<Record<string, string>>(metadata, texts) ?? {} }),
  };
}

/** False: the bucket has a marker file already, which stays as it is. */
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
      requestBody: () => undefined,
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
