/** Reports what is public in a part of a client's files, without revealing anything about the other parts. */

import type { ClientId } from "../../base/ids.ts";
import { bucketOf, type Folder } from "../../catalog/folders/folder.ts";
import { accessTo, mayRead, type PublicAccess } from "../../catalog/folders/public-access.ts";
import { foldersAlong, foldersIn } from "../../catalog/folders/read-folders.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { deniesReads, narrowsReads, publicPartOf } from "../policy/bucket-policy.ts";
import { readPolicyOver } from "../policy/bucket-statements.ts";
import { withoutMistakes } from "../policy/mistaken-policies.ts";
import { literalStart, Patterns } from "../policy/patterns.ts";
import type { Grant } from "../request/grant.ts";
import { missingRight } from "../request/missing-right.ts";
import type { FolderOptions } from "./options.ts";
import { recordsUnder } from "./rules-plan.ts";

/** One reason why something under a prefix is public. */
export interface Exposure {
  /** `unchecked`: objects may have public ACLs, and there are too many to look at all. */
  readonly cause: "policy" | "bucket-acl" | "folder" | "object-acl" | "unchecked";
  /** The published folder, or the object. The prefix stands for a name that the key may not see. */
  readonly name: string;
}

const maxScannedFiles = 100_000;

/** A folder's public access, with what only the text of its bucket's policy tells. */
export interface PublicReport extends PublicAccess {
  /** Patterns like `reads`, outside which nobody may upload or delete without a key. */
  readonly writes: readonly string[];
  /** Whether a `Deny` or a condition refuses some of the reads that `reads` and ACLs would allow. */
  readonly hasExceptions: boolean;
}

/** Undefined if the folder is not published. */
export function reportOf(view: CatalogView, clientId: ClientId, folder: Folder): PublicReport | undefined {
  const stored = accessTo(view, clientId, folder);
  const access = stored && withoutMistakes(view, clientId, stored);
  const policy = access && readPolicyOver(view, clientId, folder.prefix);
  if (access === undefined || policy === undefined) return access && { ...access, writes: [], hasExceptions: false };
  const isFollowed = access.followsPolicy !== undefined;
  const hasExceptions = deniesReads(policy) || (isFollowed && narrowsReads(policy));
  return { ...access, writes: isFollowed ? publicPartOf(policy).writes : [], hasExceptions };
}

/**
 * Keeps the patterns and listed prefixes that reach under one of `prefixes`, and in which `viewer` has a right. Undefined
 * if nothing there can be public.
 */
export function accessWithin(
  access: PublicReport,
  prefixes: readonly string[],
  viewer?: Grant,
): PublicReport | undefined {
  const { folder } = access;
  const isShown = (start: string) => viewer?.hasRightIn(folder + start) !== false;
  if (!isShown("")) return undefined;
  const inner = prefixes.filter((prefix) => overlap(prefix, folder)).map((prefix) => prefix.slice(folder.length));
  const reaches = (pattern: string) => {
    const set = new Patterns([pattern]);
    return inner.some((prefix) => set.coverage(prefix) !== "none") && isShown(literalStart(pattern));
  };
  const [reads, writes] = [access.reads.filter(reaches), access.writes.filter(reaches)];
  const lists = access.lists.filter((listed) => inner.some((prefix) => overlap(prefix, listed)) && isShown(listed));
  const hasAcls = inner.length > 0 && access.aclEpoch !== undefined;
  return reads.length + lists.length + writes.length > 0 || hasAcls ? { ...access, reads, lists, writes } : undefined;
}

/** For a key that may change the publication: all of it, except what lies in a closed folder. */
export function withoutClosed(access: PublicReport, grant: Grant): PublicReport | undefined {
  const isShown = (pattern: string) => !grant.isClosed(access.folder + literalStart(pattern));
  if (!isShown("")) return undefined;
  const { reads, lists, writes, errorPage } = access;
  return {
    ...access,
    reads: reads.filter(isShown),
    lists: lists.filter(isShown),
    writes: writes.filter(isShown),
    errorPage: errorPage !== undefined && isShown(errorPage) ? errorPage : undefined,
  };
}

function overlap(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one);
}

/**
 * Says why anything under `prefix` is public. Empty if all of it is private.
 * @throws {DepositoError} `forbidden`
 */
export async function exposuresOf(
  options: FolderOptions,
  grant: Grant,
  prefix: string,
  isAborted: () => boolean = () => false,
): Promise<readonly Exposure[]> {
  if (!grant.coversRequest(prefix) || !grant.hasRightIn(prefix)) throw missingRight(grant, "list", prefix);
  const { catalog } = options.replication;
  const { clientId } = grant;
  const bucket = bucketOf(prefix);
  const folders =
    bucket === "" ? await foldersAlong(catalog, clientId, [prefix]) : foldersIn(catalog, clientId, bucket);
  const exposures: Exposure[] = [];
  for (const folder of folders) {
    const whole = reportOf(catalog, clientId, folder);
    const access = whole && accessWithin(whole, [prefix]);
    if (access === undefined) continue;
    const { folder: name, reads, lists, writes, aclEpoch } = access;
    const isListedByAcl = folder.publication?.isListedByAcl === true && lists.length > 0;
    const cause = name !== bucket ? "folder" : isListedByAcl ? "bucket-acl" : "policy";
    await grant.pacer?.next();
    if (reads.length + lists.length + writes.length > 0)
      exposures.push({ cause, name: grant.hasRightIn(name) ? name : prefix });
    if (aclEpoch === undefined) continue;
    const byAcl = { ...access, reads: [] };
    let scanned = 0;
    for await (const file of recordsUnder(options, { clientId, isAborted }, prefix.startsWith(name) ? prefix : name)) {
      const isPublic = mayRead(byAcl, file);
      if (!isPublic && ++scanned <= maxScannedFiles) continue;
      const shown = isPublic && grant.may("list", file.name) ? file.name : prefix;
      exposures.push({ cause: isPublic ? "object-acl" : "unchecked", name: shown });
      break;
    }
  }
  return exposures;
}
