/** Reports what is public in a part of a client's files, without revealing anything about the other parts. */

import { PatternSet } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { accessTo, mayRead, type PublicAccess } from "../../catalog/folders/public-access.ts";
import { allFolders, foldersIn } from "../../catalog/folders/read-folders.ts";
import type { Grant } from "../request/grant.ts";
import { missingRight } from "../request/missing-right.ts";
import type { FolderOptions } from "./options.ts";
import { recordsUnder } from "./rules-plan.ts";

/** One reason why something under a prefix is public. */
export interface Exposure {
  /** `unchecked`: objects may have public ACLs, and there are too many to look at all. */
  readonly cause: "policy" | "bucket-acl" | "folder" | "object-acl" | "unchecked";
  /** The published folder, or the object. The prefix stands for an object that the key may not list. */
  readonly name: string;
}

const maxScannedFiles = 100_000;

/** Keeps the patterns and listed prefixes that reach under one of `prefixes`; undefined if nothing there can be public. */
export function accessWithin(access: PublicAccess, prefixes: readonly string[]): PublicAccess | undefined {
  const { folder } = access;
  const inner = prefixes.filter((prefix) => overlap(prefix, folder)).map((prefix) => prefix.slice(folder.length));
  const reads = access.reads.filter((pattern) => {
    const set = new PatternSet([pattern]);
    return inner.some((prefix) => set.coverage(prefix) !== "none");
  });
  const lists = access.lists.filter((listed) => inner.some((prefix) => overlap(prefix, listed)));
  const hasAcls = inner.length > 0 && access.aclEpoch !== undefined;
  return reads.length + lists.length > 0 || hasAcls ? { ...access, reads, lists } : undefined;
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
  if (!grant.covers(prefix)) throw missingRight("list", prefix);
  const { catalog } = options.replication;
  const { clientId } = grant;
  const bucket = bucketOf(prefix);
  const folders = bucket === "" ? await allFolders(catalog, clientId) : foldersIn(catalog, clientId, bucket);
  const exposures: Exposure[] = [];
  for (const folder of folders) {
    const whole = accessTo(catalog, clientId, folder);
    const access = whole && accessWithin(whole, [prefix]);
    if (access === undefined) continue;
    const { folder: name, reads, lists, aclEpoch } = access;
    const isListedByAcl = folder.publication?.isListedByAcl === true && lists.length > 0;
    const cause = name !== bucket ? "folder" : isListedByAcl ? "bucket-acl" : "policy";
    if (reads.length + lists.length > 0) exposures.push({ cause, name });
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
