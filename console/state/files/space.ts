/** Loads the buckets and their space, and joins them into the rows of the Buckets page. */

import { spaceKinds } from "../../../client/display/space.ts";
import { type Bucket, DepositoProblem, type FolderSpace, type SpaceReport } from "../../../client/index.ts";
import { client } from "../session.ts";

export interface BucketRow {
  /** Empty for the files outside buckets. */
  readonly folder: string;
  /** Undefined for a deleted bucket, and for a folder that S3 does not list. */
  readonly bucket: Bucket | undefined;
  /** Undefined if the folder holds nothing, or its figures are not shown to the caller. */
  readonly space: FolderSpace | undefined;
  readonly bytes: number;
}

/** Undefined if the caller may not know, or the node is too old to say. */
export async function readSpace(signal: AbortSignal): Promise<SpaceReport | undefined> {
  return await client.peek()?.space.read({ signal }).catch(unlessUnavailable);
}

export async function readBuckets(signal: AbortSignal): Promise<readonly Bucket[] | undefined> {
  return await client.peek()?.buckets({ signal }).catch(unlessUnavailable);
}

function unlessUnavailable(error: unknown): undefined {
  if (error instanceof DepositoProblem && ["forbidden", "no-such-route"].includes(error.slug)) return undefined;
  throw error;
}

/** The largest comes first. */
export function bucketRows(
  buckets: readonly Bucket[] = [],
  folders: readonly FolderSpace[] = [],
): readonly BucketRow[] {
  const bucketOf = new Map<string, Bucket>(buckets.map((each) => [`${each.name}/`, each]));
  const spaceOf = new Map(folders.map((each) => [each.folder, each]));
  return [...new Set([...bucketOf.keys(), ...spaceOf.keys()])]
    .map((folder): BucketRow => {
      const space = spaceOf.get(folder);
      const bytes = spaceKinds.reduce((sum, kind) => sum + (space?.[kind].bytes ?? 0), 0);
      return { folder, bucket: bucketOf.get(folder), space, bytes };
    })
    .toSorted((one, other) => other.bytes - one.bytes);
}
