/** Works out what a published folder opens to everyone, and which part of that a given key may be told. */

import type { ClientId } from "../../base/ids.ts";
import type { Folder } from "../../catalog/folders/folder.ts";
import { accessTo, type PublicAccess } from "../../catalog/folders/public-access.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { deniesReads, narrowsReads, publicPartOf } from "../policy/bucket-policy.ts";
import { readPolicyOver } from "../policy/bucket-statements.ts";
import { withoutMistakes } from "../policy/mistaken-policies.ts";
import { literalStart, Patterns } from "../policy/patterns.ts";
import type { Grant } from "../request/grant.ts";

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
