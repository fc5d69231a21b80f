/**
 * Releases before 0.4 stored two kinds of bucket policy as a publication that opens more than the policy says. The
 * publication keeps the policy's text, so these can be recognized. The log's rules for those levels cannot change, so
 * the service narrows the access instead.
 */

import { hasCode } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import type { PublicAccess } from "../../catalog/folders/public-access.ts";
import { readFolder } from "../../catalog/folders/read-folders.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import type { PublicationSettings } from "../../catalog/tables/publications.ts";
import { type PublicPart, publicPartOf, readBucketPolicy } from "./bucket-policy.ts";

interface WrittenStatement {
  readonly Principal?: string | { readonly AWS?: string | readonly string[] } | null;
  readonly Condition?: { readonly StringEquals?: object } | null;
}

/** Keyed by identity, which works because a folder's decoded row is cached. */
const known = new WeakMap<PublicationSettings, Limits>();

/** What a policy really opens. A missing field limits nothing. */
type Limits = { readonly reads?: readonly []; readonly lists?: readonly string[] };

/** Returns the access without what a mistaken policy has opened. */
export function withoutMistakes(view: CatalogView, clientId: ClientId, access: PublicAccess): PublicAccess {
  const publication = readFolder(view, clientId, access.folder)?.publication;
  if (publication?.policy === undefined) return access;
  const limits = known.get(publication) ?? limitsOf(publication.policy, access.folder.slice(0, -1));
  known.set(publication, limits);
  const { reads = access.reads, lists } = limits;
  if (lists === undefined) return access;
  const isListed = (prefix: string) => lists.includes(prefix) || (prefix === "" && publication.isListedByAcl === true);
  return { ...access, reads, lists: access.lists.filter(isListed) };
}

function limitsOf(policy: string, bucket: string): Limits {
  const document = JSON.parse(policy) as { readonly Statement?: WrittenStatement | readonly WrittenStatement[] };
  const statements = [document.Statement ?? []].flat();
  const parsed = publicPartIfValid(document, bucket);
  // The first mistake: a `Principal` that named nobody or a service was taken for everyone.
  const isEveryone = ({ Principal }: WrittenStatement) =>
    [typeof Principal === "string" ? Principal : Principal?.AWS].flat().includes("*");
  if (parsed?.isWholePolicy !== true && !statements.every(isEveryone)) return { reads: [], lists: [] };
  // The second mistake: a `*` in `StringEquals` was taken for a wildcard.
  const hasStar = ({ Condition }: WrittenStatement) => JSON.stringify(Condition?.StringEquals ?? {}).includes("*");
  return statements.some(hasStar) ? { lists: parsed?.lists ?? [] } : {};
}

function publicPartIfValid(document: unknown, bucket: string): PublicPart | undefined {
  try {
    return publicPartOf(readBucketPolicy(document, bucket));
  } catch (error) {
    if (hasCode(error, "invalid-body")) return undefined;
    throw error;
  }
}
