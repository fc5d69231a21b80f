/** Decides, without reading any bytes, what each version of a key becomes in deposito, or why it cannot be imported. */

import { hasCode } from "../../base/errors.ts";
import { parseBlobId } from "../../base/ids.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Imported } from "../../catalog/model/types.ts";
import { S3Error } from "../../s3-format/errors.ts";
import { fileNameOf } from "../../s3-format/object/key.ts";
import type { StoredObject, StoredVersion } from "../format/types.ts";
import { type Problem, UnreadableError } from "../problems.ts";
import { metadataOf } from "./metadata.ts";

export interface ObjectLimits {
  readonly maxFileBytes: number;
}

export interface PlannedVersion {
  readonly name: FileName;
  readonly imported: Imported;
  /** Undefined for a delete marker. */
  readonly metadata: FileMetadata | undefined;
  /** Names the attributes that `metadata` lacks. */
  readonly losses: readonly Problem[];
}

/** The problems of each version, oldest first. */
export function checkObject(object: StoredObject, limits: ObjectLimits): readonly Problem[] {
  return planObject(object, limits).flatMap((plan) => ("kind" in plan ? plan : plan.losses));
}

/** One item for each version, oldest first. */
export function planObject(object: StoredObject, limits: ObjectLimits): readonly (PlannedVersion | Problem)[] {
  const ids = new Set<string | undefined>();
  return object.versions.map((version) => {
    const isRepeated = ids.has(version.id);
    ids.add(version.id);
    if (version.unreadable !== undefined) return problemOf(object, version, version.unreadable);
    try {
      if (isRepeated) throw new UnreadableError("object-limit", "an older version has the same id");
      return planVersion(object, version, limits);
    } catch (error) {
      if (!(error instanceof UnreadableError || error instanceof S3Error || hasCode(error, "invalid-name")))
        throw error;
      return problemOf(object, version, { kind: "object-limit", reason: error.message });
    }
  });
}

function planVersion(object: StoredObject, version: StoredVersion, { maxFileBytes }: ObjectLimits): PlannedVersion {
  const id = version.id === undefined ? "null" : parseBlobId(version.id);
  if (id === undefined) throw new UnreadableError("object-limit", "its id is not a UUID of version 4");
  if (version.modifiedAtMs < 0) throw new UnreadableError("object-limit", "it is dated before 1970");
  if (version.sizeBytes > maxFileBytes)
    throw new UnreadableError("object-limit", `it has more than the ${maxFileBytes} bytes that maxFileBytes allows`);
  const losses: Problem[] = [];
  const metadata = version.isMarker
    ? undefined
    : metadataOf(version, (kind, attribute) =>
        losses.push(problemOf(object, version, { kind, reason: `it can only be stored without ${attribute}` })),
      );
  return { name: fileNameOf(object), imported: { id, at: version.modifiedAtMs }, metadata, losses };
}

export function problemOf(
  { bucket, key }: StoredObject,
  { id }: StoredVersion,
  { kind, reason }: Omit<Problem, "subject">,
): Problem {
  return { kind, subject: `${bucket}/${key}${id === undefined ? "" : ` (version ${id})`}`, reason };
}
