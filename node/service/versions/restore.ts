/**
 * Makes a previous version the current file of a name again, for both file and folder reverts. Most versions are moved,
 * which copies no data. A version that must stay in place is copied instead: an S3 version, a locked file, or a file
 * outside the folder being reverted. So is a version whose replica count the key may not bring back (`count-floor.ts`).
 */
import { DepositoError } from "../../base/errors.ts";
import { parseReplicaCount } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { copyTransient } from "../../base/transient-buffers.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { staysPublic } from "../../catalog/folders/public-access.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import { isLocked } from "../../catalog/model/locks.ts";
import { originalName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { maxReplicaCount } from "../../catalog/placement/replica-count.ts";
import { remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import { isS3Version } from "../../catalog/versions/history-entries.ts";
import { chooseNodes } from "../placement/choose-nodes.ts";
import { type RetrieveOptions, retrievalOf } from "../read/retrieve.ts";
import { countOfCopy, losesExplicitCount } from "../request/count-floor.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { DepositResult, RequestContext } from "../types.ts";
import type { VersionOptions } from "./options.ts";

export type RestoreOptions = VersionOptions &
  RetrieveOptions & { readonly deposit: (request: DepositRequest) => Promise<DepositResult> };

/**
 * Builds the command that moves the version to `name`; undefined if it must be copied instead. The version may be moved
 * from another name only if that name starts with `within`.
 */
export function restoreCommand(
  options: RestoreOptions,
  source: FileRecord,
  { grant, name, within, seen }: Pick<RequestContext, "grant"> & Pick<CommandOf<"restore">, "name" | "within" | "seen">,
): CommandOf<"restore"> | undefined {
  const at = options.clock.wallMs();
  const from = originalName(source.name) ?? source.name;
  const isInside = from === name || (within !== undefined && from.startsWith(within));
  if (!isInside || isS3Version(source) || isLocked(source, at)) return undefined;
  // In a bucket with versioning, S3 lists this current file as version `null`. An earlier step of the same revert may
  // delete the file, which can make it a noncurrent S3 version. Such a version cannot be moved, so the file is copied.
  if (source.ended === undefined && rulesOf(options.replication.catalog, source).s3Versions !== undefined)
    return undefined;
  const { clientId, blob, holders } = source;
  const rules = rulesOf(options.replication.catalog, { clientId, name });
  if (losesExplicitCount(source, { grant, name, rules })) return undefined;
  const { blobId, sizeBytes } = blob;
  // A ranking is needed only if the name changes, because only another folder can have a different replica count.
  const ranking =
    from === name
      ? []
      : chooseNodes(
          options,
          blobId,
          sizeBytes,
          () => 0,
          holders.map(({ node }) => node),
        ).ranking;
  const defaultReplicas = parseReplicaCount(options.defaultReplicas);
  invariant(defaultReplicas !== undefined, () => `invalid default replica count ${options.defaultReplicas}`);
  return { type: "restore", clientId, name, blobId, ranking, defaultReplicas, within, seen, at };
}

/** Deposits a version's content and metadata under `name`. @throws {DepositoError} the same errors as a deposit */
export async function restoreByCopy(
  options: RestoreOptions,
  source: FileRecord,
  request: RequestContext & Pick<DepositRequest, "name" | "preconditions"> & Partial<DepositRequest>,
): Promise<FileRecord> {
  const { replication } = options;
  const { blob, contentType, attributes } = source;
  const isPublic = staysPublic(replication.catalog, source, request.name);
  const rules = rulesOf(replication.catalog, { clientId: source.clientId, name: request.name });
  const maxReplicas = maxReplicaCount(replication.members(), remoteByRule(replication.catalog, rules));
  const replicas = countOfCopy(source, { grant: request.grant, name: request.name, rules }, maxReplicas);
  const { record } = await options.deposit({
    metadata: {
      replicas,
      contentType,
      attributes: { ...attributes, retention: undefined, isHeld: undefined, isPublic },
    },
    version: { isNew: true, isRevert: true, aclOf: blob.blobId },
    reusable: { copySource: source },
    seal: blob.seal,
    body: streamRecord(options, source, request),
    declaredBytes: blob.sizeBytes,
    declaredSha256: blob.sha256,
    expectsContinue: false,
    sendContinue: () => undefined,
    ...request,
  });
  return record;
}

/** Streams a version's blob as the body of a copy. It is read if it is small, or if no holder can copy its replica. */
export async function* streamRecord(
  options: RetrieveOptions,
  source: FileRecord,
  { onAbort, onRemoteRead }: RequestContext,
): AsyncGenerator<Uint8Array> {
  const aborter = new AbortController();
  const stopWatching = onAbort?.(() => aborter.abort(new DepositoError("upload-aborted", "the client disconnected")));
  try {
    for await (const piece of retrievalOf(options, source).readBlob(
      { start: 0, end: source.blob.sizeBytes },
      aborter.signal,
      onRemoteRead,
    ))
      yield copyTransient(piece);
  } finally {
    stopWatching?.();
  }
}
