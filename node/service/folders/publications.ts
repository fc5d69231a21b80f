/**
 * Service operations on publications: folders that a client makes readable without credentials, under a public name.
 * Publishes and unpublishes folders, and issues the grant for anonymous readers.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { bucketOf, type Folder } from "../../catalog/folders/folder.ts";
import { aclEpochAt, hasPublicAcl, withSubfolderEpoch } from "../../catalog/folders/public-access.ts";
import { foldersIn, readFolder } from "../../catalog/folders/read-folders.ts";
import { uploadOutcomeOf, uploadTargetName } from "../../catalog/model/multipart-names.ts";
import { originalName, type PublicName } from "../../catalog/model/names.ts";
import { enclosingPrefix } from "../../catalog/model/rights.ts";
import { isPublicNameTaken } from "../../catalog/model/stored-refusals.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { type Publication, parsePublicName } from "../../catalog/tables/publications.ts";
import { consequencesOfPublication } from "../access/links/link-exposure.ts";
import { accessWithin, type PublicReport, reportOf, withoutClosed } from "../access/public-report.ts";
import { uploadsTo } from "../multipart/find-uploads.ts";
import { type PolicyChange, policyChange } from "../policy/policy-change.ts";
import { type FolderPage, type FoldersQuery, listFolders } from "../read/folder-list.ts";
import { type Consent, requireConsent } from "../request/consent.ts";
import { Grant } from "../request/grant.ts";
import { checkNewBucket } from "../request/implied-actions.ts";
import { missingRight } from "../request/missing-right.ts";
import { requireConfigure } from "../request/permissions.ts";
import { proposeSetting, type SettingContext } from "../request/propose-once.ts";
import type { SharedBarrier } from "../request/shared-barrier.ts";
import { HistoryReader } from "../versions/history-reader.ts";
import { historySourceOf } from "../versions/options.ts";
import { type Exposure, exposuresOf } from "./exposure.ts";
import { checkFolderLimit } from "./limits.ts";
import type { FolderOptions } from "./options.ts";

/** Without `consent`, as from S3 and the import, all consequences count as accepted. */
type PublishContext = SettingContext & { readonly consent?: Consent };

/** Changing a publication requires the action `configure` on its folder. Any right shows what is public where it applies. */
export interface PublicationOperations {
  /**
   * Lists, in folder order, the publications that the key may change or that reach a name on which it has a right.
   * @throws {DepositoError} `forbidden`
   */
  list(grant: Grant, query: FoldersQuery): Promise<FolderPage<Publication>>;
  /**
   * Changes a publication and returns it; undefined if the folder is not public afterwards.
   * @throws {DepositoError} `forbidden`, `name-taken`, `limit-reached`, `consent-required`
   */
  set(grant: Grant, folder: string, change: PolicyChange, context?: PublishContext): Promise<Publication | undefined>;
  /**
   * After a folder's deletion, unpublishes the folder and those of its subfolders in which no file remains. Skips what
   * the key may not unpublish. A bucket exists without files, so its publication lasts until the bucket is deleted.
   */
  endWithFolder(grant: Grant, folder: string): Promise<void>;
  /** See `policyChange`. Pass the result to `set`. */
  policyChange(grant: Grant, bucket: string, text: string | undefined): PolicyChange;
  /** Says why anything under a prefix is public. @throws {DepositoError} `forbidden` */
  exposures(grant: Grant, prefix: string, isAborted?: () => boolean): Promise<readonly Exposure[]>;
  /**
   * Returns the effective access of a publication under its bucket's public access blocks and ownership setting. A key
   * that may not change it gets only the part that reaches its own folders.
   */
  access(grant: Grant, publication: Publication): PublicReport | undefined;
  /** Whether `access` tells this key that everyone may write in the folder. */
  showsWrites(grant: Grant, folder: string): boolean;
  /** Whether a version's ACL is `public-read`, and was set since its folder was last unpublished. */
  hasPublicAcl(version: FileRecord): boolean;
  /**
   * Passes the read barrier and returns the grant for anonymous requests; undefined if no folder has this public name.
   */
  anonymousGrant(name: PublicName): Promise<Grant | undefined>;
}

export function publicationOperations(options: FolderOptions, barrier: SharedBarrier): PublicationOperations {
  const { replication } = options;
  const { catalog } = replication;
  const access: PublicationOperations["access"] = (grant, { folder: prefix, ...publication }) => {
    const { clientId } = grant;
    const whole = reportOf(catalog, clientId, { ...readFolder(catalog, clientId, prefix), prefix, publication });
    if (whole === undefined) return undefined;
    if (grant.may("configure", prefix)) return withoutClosed(whole, grant);
    return accessWithin(
      { ...whole, indexPage: undefined, errorPage: undefined },
      grant.narrowPrefix(prefix, "any"),
      grant,
    );
  };
  const operations: PublicationOperations = {
    async list(grant, query) {
      if (grant.folders.length === 0) throw missingRight(grant, "list", "any folder");
      return await listFolders(catalog, grant, query, (row) => {
        const publication = publicationOf(row);
        return publication && access(grant, publication) && publication;
      });
    },
    showsWrites(grant, folder) {
      const publication = publicationOf(readFolder(catalog, grant.clientId, folder));
      return publication !== undefined && (access(grant, publication)?.writes.length ?? 0) > 0;
    },
    async set(grant, folder, change, context = {}) {
      requireConfigure(grant, folder, "publish folders");
      if (change.name !== null) await checkNewBucket(options, grant, folder);
      const { clientId } = grant;
      const current = () => publicationOf(readFolder(catalog, clientId, folder));
      if (typeof change.name === "string" && change.name !== current()?.name)
        await requireOwnName(options, grant, folder, change.name);
      const isNew = typeof change.name === "string" && current() === undefined;
      checkFolderLimit(catalog, { clientId, folder }, "publication", isNew ? 1 : 0);
      if (change.name === null) requireNoPublicWrites(options, grant, folder);
      const isScanned = change.name === null && needsAclScan(options, grant, folder, context);
      if (isScanned) await requireNoPublicAcl(options, grant, folder, context);
      await requireLinkConsent(options, grant, { folder, change }, context);
      const fields = { ...change, ...(isScanned && { hasNoAcls: true as const }) };
      try {
        await proposeSetting(replication, { type: "set-publication", clientId, folder, ...fields }, context, grant);
      } catch (error) {
        throw mapNameTakenError(error);
      }
      return current();
    },
    async endWithFolder(grant, folder) {
      const bucket = bucketOf(folder);
      for (const { prefix, publication } of foldersIn(catalog, grant.clientId, bucket)) {
        if (publication === undefined || prefix === bucket || !prefix.startsWith(folder)) continue;
        if ((await catalog.range({ ...fileRange(grant.clientId, prefix, undefined), limit: 1 })).length > 0) continue;
        await operations.set(grant, prefix, { name: null }).catch((error: unknown) => {
          // The publication stays if the key may not change it, or if the whole bucket is public.
          if (!hasCode(error, "forbidden") && !hasCode(error, "precondition-failed")) throw error;
        });
      }
    },
    policyChange: ({ clientId }, bucket, text) => policyChange(catalog, clientId, bucket, text),
    access,
    exposures: (grant, prefix, isAborted) => exposuresOf(options, grant, prefix, isAborted),
    hasPublicAcl: (version) =>
      hasPublicAcl(catalog, version.clientId, originalName(version.name) ?? version.name, version),
    async anonymousGrant(name) {
      await barrier.pass();
      return Grant.ofAnonymous(catalog, name, options.clock.wallMs());
    },
  };
  return operations;
}

async function requireLinkConsent(
  options: FolderOptions,
  grant: Grant,
  { folder: prefix, change: { name, reads } }: { readonly folder: string; readonly change: PolicyChange },
  { consent = "all", idempotency }: PublishContext,
): Promise<void> {
  const { catalog } = options.replication;
  if (consent === "all" || !reads || idempotency?.storedResponse(catalog)?.type === "done") return;
  const publicName = name ?? readFolder(catalog, grant.clientId, prefix)?.publication?.name;
  if (publicName === undefined) return;
  const after = { prefix, publication: { name: publicName, reads } };
  requireConsent(consent, await consequencesOfPublication(options, grant, after));
}

/**
 * S3 publishes a bucket under its own name. A key must not take that name from a bucket that it may not configure, nor
 * serve its files at that bucket's address. That goes for future buckets too, so any other name must come from the path.
 * @throws {DepositoError} `forbidden`, `name-taken`
 */
async function requireOwnName(
  { replication }: FolderOptions,
  grant: Grant,
  folder: string,
  name: PublicName,
): Promise<void> {
  const { catalog } = replication;
  const bucket = `${name}/`;
  if (grant.may("configure", bucket)) return;
  const own = nameFromPath(folder);
  // If the prefix that the owner gave leaves no trace in the name, the key could choose all of it by naming a subfolder.
  const isMarked = nameFromPath(enclosingPrefix(grant.rights, "configure", folder) ?? "") !== "";
  const isOwn = (text: string) => isMarked && `${text}-`.startsWith(`${own}-`) && `${text}/` !== bucketOf(folder);
  if (!isOwn(name)) {
    const example = [own, `${own}-files`].find((text) => isOwn(text) && parsePublicName(text) !== undefined);
    const choice = example === undefined ? "" : `use a name made from the folder's path, such as ${example}, or `;
    throw new DepositoError(
      "forbidden",
      `this key may not take the public name ${name}, which a bucket may need: ${choice}ask the owner to publish the folder`,
    );
  }
  const files = await catalog.range({ ...fileRange(grant.clientId, bucket, undefined), limit: 1 });
  if (files.length > 0 || foldersIn(catalog, grant.clientId, bucket).length > 0)
    throw new DepositoError(
      "name-taken",
      `the public name ${name} belongs to a bucket: choose another, such as ${name}-2`,
    );
}

/** The name that the console suggests; see `suggestPublicName` in the library. */
export function nameFromPath(folder: string): string {
  return folder
    .normalize("NFKD")
    .replaceAll(/\p{Mark}/gu, "")
    .toLowerCase()
    .replaceAll(/[^a-z0-9.]+/g, "-")
    .replaceAll(/[-.]*\.[-.]*/g, ".")
    .slice(0, 63)
    .replaceAll(/^[-.]+|(?<![-.])[-.]+$/g, "");
}

/** The log refuses to unpublish a subfolder that stays readable, but cannot read a policy. @throws {DepositoError} `forbidden` */
function requireNoPublicWrites({ replication: { catalog } }: FolderOptions, { clientId }: Grant, folder: string): void {
  const bucket = readFolder(catalog, clientId, bucketOf(folder));
  if (bucket === undefined || bucket.prefix === folder) return;
  const report = reportOf(catalog, clientId, bucket);
  if (report === undefined || (accessWithin(report, [folder])?.writes.length ?? 0) === 0) return;
  throw new DepositoError(
    "forbidden",
    `the policy of ${bucket.prefix} lets anyone write in ${folder}: unpublish the bucket, or narrow its policy`,
  );
}

const namesPerPage = 1000;

/**
 * Whether unpublishing this subfolder must first check that none of its files has a public ACL. Usually the subfolder
 * gets a new *epoch*, a log index before which no ACL counts. But a bucket can list only so many epochs.
 */
function needsAclScan(
  options: FolderOptions,
  { clientId }: Grant,
  prefix: string,
  { idempotency }: SettingContext,
): boolean {
  const { catalog, applied } = options.replication;
  const bucket = readFolder(catalog, clientId, bucketOf(prefix));
  if (bucket === undefined || bucket.prefix === prefix) return false;
  if (aclEpochAt(catalog, clientId, prefix) === undefined || idempotency?.storedResponse(catalog)?.type === "done")
    return false;
  return withSubfolderEpoch(bucket, prefix, applied) === undefined;
}

/** @throws {DepositoError} `forbidden` if a file, a version or an upload in the folder may have a public ACL */
async function requireNoPublicAcl(
  options: FolderOptions,
  grant: Grant,
  prefix: string,
  { isAborted = () => false }: SettingContext,
): Promise<void> {
  const { clientId } = grant;
  const shown = (name: string) => (grant.may("list", name) ? name : "a file");
  const { catalog } = options.replication;
  const bucket = bucketOf(prefix);
  const refuse = (what: string) => new DepositoError("forbidden", `${what}, or unpublish ${bucket}`);
  const reader = new HistoryReader(historySourceOf(options), { clientId, of: { prefix }, sizeHint: namesPerPage });
  for (let entry = await reader.next(); entry !== undefined; entry = await reader.next()) {
    if (isAborted()) throw new DepositoError("upload-aborted", "the client disconnected");
    if (entry.type !== "version" || !hasPublicAcl(catalog, clientId, entry.name, entry.record)) continue;
    throw entry.record.ended === undefined
      ? refuse(`${shown(entry.name)} is public by its ACL: make the file private`)
      : refuse(`an earlier version of ${shown(entry.name)} has a public ACL: delete it for good`);
  }
  for await (const upload of uploadsTo(catalog, clientId, prefix))
    if (uploadOutcomeOf(upload) === undefined)
      throw refuse(`the upload of ${shown(uploadTargetName(upload))} may have a public ACL: complete or abort it`);
}

function publicationOf(folder: Folder | undefined): Publication | undefined {
  return folder?.publication && { folder: folder.prefix, ...folder.publication };
}

/** The catalog reports a taken public name as `precondition-failed`; this turns that error into `name-taken`. */
export function mapNameTakenError(error: unknown): unknown {
  if (!isPublicNameTaken(error)) return error;
  return new DepositoError("name-taken", `${error.message}: choose another`, { cause: error });
}
