/** Converts a file's catalog record to the JSON that the HTTP API returns. */

import type { FileRecordJson } from "../../../../client/wire.ts";
import { lockedUntil } from "../../../catalog/model/locks.ts";
import { fileTag } from "../../../catalog/model/preconditions.ts";
import { modifiedAtOf } from "../../../catalog/model/record-updates.ts";
import { sizeOf } from "../../../catalog/model/seal.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { shownSha256, staysMasked } from "../../../encryption/digests.ts";
import type { FileHealth } from "../../../service/file-health/types.ts";
import type { Service } from "../../../service/service.ts";
import { attributesJson, metadataJson } from "../../headers/file-metadata.ts";
import { isoTime } from "../../iso-time.ts";

export type RecordSource = Pick<Service, "health" | "clusterKeys">;

export const encryptionNames = { s3: "sse-s3", kms: "sse-kms", customer: "sse-c" } as const;

/** Includes the file's current health and placement. */
export function recordJson(service: RecordSource, record: FileRecord): FileRecordJson {
  const { blob } = record;
  const sha256 = shownSha256(service.clusterKeys, blob);
  return {
    name: record.name,
    size: sizeOf(record),
    sha256,
    ...metadataJson(record),
    ...lockJson(record),
    ...(record.hasDefaultCount !== true && { explicitReplicas: true }),
    ...(blob.seal && { encryption: encryptionNames[blob.seal.kind] }),
    ...(staysMasked(service.clusterKeys, blob.seal) && { masked: true }),
    version: record.version,
    etag: fileTag(sha256),
    createdAt: isoTime(record.createdAt),
    updatedAt: isoTime(record.updatedAt),
    ...(record.modifiedAt === undefined ? {} : { modifiedAt: isoTime(record.modifiedAt) }),
    ...healthJson(service.health(record)),
  };
}

/** For a link's guest. The fields about versions and replicas are required, so they have the same values for every file. */
export function guestRecordJson(
  { clusterKeys }: Pick<Service, "clusterKeys">,
  record: FileRecord,
  hasAttributes = true,
): FileRecordJson {
  const sha256 = shownSha256(clusterKeys, record.blob);
  const modifiedAt = isoTime(modifiedAtOf(record));
  return {
    name: record.name,
    size: sizeOf(record),
    sha256,
    contentType: record.contentType,
    ...(hasAttributes && attributesJson(record)),
    ...(staysMasked(clusterKeys, record.blob.seal) && { masked: true }),
    etag: fileTag(sha256),
    createdAt: modifiedAt,
    updatedAt: modifiedAt,
    replicas: 1,
    version: 0,
    state: "safe",
    placement: [],
  };
}

/** The `lockedUntil` field: absent if the version was never locked, null while it is under legal hold. */
export function lockJson(record: Pick<FileRecord, "attributes">): Pick<FileRecordJson, "lockedUntil"> {
  const until = lockedUntil(record);
  return until === 0 ? {} : { lockedUntil: Number.isFinite(until) ? isoTime(until) : null };
}

export function healthJson({
  state,
  isColocated,
  isUndecryptable,
  isOnDemand,
  remedy,
  placement,
}: FileHealth): Pick<FileRecordJson, "state" | "colocated" | "undecryptable" | "onDemand" | "remedy" | "placement"> {
  return {
    state,
    ...(isColocated && { colocated: true }),
    ...(isUndecryptable && { undecryptable: true }),
    ...(isOnDemand && { onDemand: true }),
    ...(remedy === undefined ? {} : { remedy }),
    placement: placement.map(({ node, isRemote, isBackup, state: replicaState, verifiedAt }) => ({
      node,
      ...(isRemote && { remote: true }),
      ...(isBackup && { backup: true }),
      state: replicaState,
      ...(verifiedAt === undefined ? {} : { verifiedAt: isoTime(verifiedAt) }),
    })),
  };
}
