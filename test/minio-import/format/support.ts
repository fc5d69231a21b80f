/** Reads whole volumes into plain values. */

import { buffer } from "node:stream/consumers";
import type { StoredObject, StoredVersion } from "../../../node/minio-import/format/types.ts";
import { openVolume } from "../../../node/minio-import/format/volume.ts";
import type { Problem } from "../../../node/minio-import/problems.ts";

/** The objects of one bucket by key, and everything that was reported. */
export async function scan(
  directories: readonly string[],
  bucket: string,
  prefix?: string,
): Promise<{ objects: Map<string, StoredObject>; keys: string[]; problems: Problem[] }> {
  const problems: Problem[] = [];
  const report = (problem: Problem) => void problems.push(problem);
  const volume = await openVolume(directories, report);
  const found = await Array.fromAsync(volume.objects(bucket, report, prefix));
  const objects = new Map(found.map((object) => [object.key, object]));
  return { objects, keys: found.map(({ key }) => key).sort(), problems };
}

export function bytesOf(version: StoredVersion): Promise<Buffer> {
  return buffer(version.read());
}

/** Each version's text, `marker`, or the kind of its problem. */
export function contentsOf(object: StoredObject | undefined): Promise<string[]> {
  return Promise.all(
    (object?.versions ?? []).map(
      async (version) => version.unreadable?.kind ?? (version.isMarker ? "marker" : String(await bytesOf(version))),
    ),
  );
}
