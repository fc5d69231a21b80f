/** Reports what is public in a part of a client's files, without revealing anything about the other parts. */

import { bucketOf } from "../../catalog/folders/folder.ts";
import { mayRead } from "../../catalog/folders/public-access.ts";
import { foldersAlong, foldersIn } from "../../catalog/folders/read-folders.ts";
import { accessWithin, reportOf } from "../access/public-report.ts";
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
