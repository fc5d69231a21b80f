/**
 * Translates a request's preconditions for the log. Clients send the tags that they were shown, but the log has no key
 * and knows the tags of an encrypted file only in their masked form.
 */

import { hasCode } from "../../base/errors.ts";
import type { Match, Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { contentTag, recordTag, s3Tag } from "../../catalog/model/preconditions.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { shownS3Tag } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { RequestContext } from "../types.ts";

type Options = Pick<ServiceOptions, "replication" | "clusterKeys">;
type Conditional = Pick<RequestContext, "grant" | "confirm" | "idempotency"> & {
  readonly name: FileName;
  readonly preconditions: Preconditions;
};

const digestTag = /^"[0-9a-f]{32}/;

/**
 * Runs a change with translated preconditions. Call it once the request's rights have been checked.
 * @throws {DepositoError} `encryption-key-missing`, and the errors of the read barrier
 */
export function withMaskedTags<Request extends Conditional, Result>(
  options: Options,
  request: Request,
  run: (masked: Request) => Promise<Result>,
): Promise<Result> {
  return hasDigestTags(request.preconditions) ? maskRequest(options, request).then(run) : run(request);
}

async function maskRequest<Request extends Conditional>(options: Options, request: Request): Promise<Request> {
  const { ifNoneMatch } = request.preconditions;
  // Whether the file is encrypted, and which keys there are, must not come from a stale catalog.
  const needsBarrier = options.clusterKeys.name !== undefined || namesDigest(ifNoneMatch);
  if (needsBarrier) await request.confirm?.();
  return { ...request, preconditions: maskTags(options, request), ...(needsBarrier && { confirm: undefined }) };
}

/** The translation alone, for a request that has passed the read barrier. */
export function maskTags(
  { replication, clusterKeys: keys }: Options,
  { grant, name, preconditions }: Conditional,
): Preconditions {
  if (!hasDigestTags(preconditions)) return preconditions;
  const { ifMatch, ifNoneMatch } = preconditions;
  if (namesDigest(ifNoneMatch)) requireOpenKeys(keys);
  const file = readFile(replication.catalog, grant.clientId, name);
  return {
    ifMatch: mapTags(ifMatch, (tags) => [...maskedForms(keys, tags), ...keptForIfMatch(keys, tags, file)]),
    ifNoneMatch: mapTags(ifNoneMatch, (tags) => [...maskedForms(keys, tags), ...tags]),
  };
}

/**
 * Returns the entity tags that `If-Match` takes to the log besides the masked forms. For an encrypted file, these are
 * only tags that the catalog already stores, so that the digest of the plain bytes never reaches the log.
 */
function keptForIfMatch(keys: ClusterKeys, tags: readonly string[], file: FileRecord | undefined): readonly string[] {
  const seal = file?.blob.seal;
  if (file === undefined || seal === undefined) return tags;
  if (tags.includes(`"${shownS3Tag(keys, file)}"`)) return [s3Tag(file)];
  const stored = [contentTag(file), s3Tag(file), recordTag(file.version)].filter((tag) => tags.includes(tag));
  // Without the key this node cannot tell whether the other tags are the file's.
  if (stored.length === 0 && seal.kind !== "customer") keys.require(seal.keyId);
  return stored;
}

/**
 * Without the cluster's key, this node cannot mask a tag, and `If-None-Match` would wrongly pass for an encrypted file.
 * The key is needed even if the file is plain now, because an encrypted file may replace it before the command is
 * applied.
 */
function requireOpenKeys(keys: ClusterKeys): void {
  try {
    keys.current();
  } catch (error) {
    if (!hasCode(error, "encryption-not-set-up")) throw error;
  }
}

function maskedForms(keys: ClusterKeys, tags: readonly string[]): readonly string[] {
  const digests = tags.filter((tag) => digestTag.test(tag));
  return keys.all().flatMap((key) => digests.map((tag) => `"${key.mask(tag.slice(1))}`));
}

function hasDigestTags({ ifMatch, ifNoneMatch }: Preconditions): boolean {
  return namesDigest(ifMatch) || namesDigest(ifNoneMatch);
}

function namesDigest(match: Match | undefined): boolean {
  return match?.type === "tags" && match.tags.some((tag) => digestTag.test(tag));
}

function mapTags(match: Match | undefined, map: (tags: readonly string[]) => readonly string[]): Match | undefined {
  return match?.type === "tags" ? { type: "tags", tags: map(match.tags) } : match;
}
