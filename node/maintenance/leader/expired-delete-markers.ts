/**
 * Checks whether an S3 delete marker hides no other version. `VersionExpiry` may remove a marker only then; otherwise
 * the deleted object would reappear.
 */
import type { BlobId } from "../../base/ids.ts";
import { noncurrentName, noncurrentPrefixOf } from "../../catalog/model/names.ts";
import type { DeleteMarker } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { fileKey, fileRange, keyAfter, rangeFrom } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { type Row, readFile } from "../../catalog/tables/read-rows.ts";
import { eventRange } from "../../catalog/tables/version-keys.ts";
import { eventOfRow, isS3Version, keyOfEvent } from "../../catalog/versions/history-entries.ts";
import type { Replication } from "../../consensus/types.ts";

type ClusterView = Pick<Replication, "catalog">;

/** Small, because the first row usually decides. */
const pageRows = 8;

/**
 * Whether S3 lists no older entry for the marker's name, ignoring the markers in `removing`. Once true it stays true,
 * since entries are only added at the newest end.
 */
export function isOldestVersion(
  cluster: ClusterView,
  marker: DeleteMarker,
  removing: ReadonlySet<BlobId>,
): Promise<boolean> {
  const { clientId, name, position } = marker;
  const { versions, events } = rangesOf(marker);
  const older = {
    versions: rangeFrom(versions, fileKey(clientId, noncurrentName(name, position))),
    events: rangeFrom(events, keyAfter(keyOfEvent(clientId, name, marker))),
  };
  return hasNoS3Versions(cluster, marker, older, removing);
}

/** Whether the marker is the only entry that S3 lists for its name, ignoring the markers in `removing`. */
export async function isLoneMarker(
  cluster: ClusterView,
  marker: DeleteMarker,
  removing: ReadonlySet<BlobId>,
): Promise<boolean> {
  if (readFile(cluster.catalog, marker.clientId, marker.name) !== undefined) return false;
  return await hasNoS3Versions(cluster, marker, rangesOf(marker), removing);
}

function rangesOf({ clientId, name }: DeleteMarker): Readonly<Record<"versions" | "events", KeyRange>> {
  return {
    versions: fileRange(clientId, noncurrentPrefixOf(`${name}\0`), undefined),
    events: eventRange(clientId, `${name}\0`),
  };
}

async function hasNoS3Versions(
  cluster: ClusterView,
  { clientId, id }: DeleteMarker,
  { versions, events }: ReturnType<typeof rangesOf>,
  removing: ReadonlySet<BlobId>,
): Promise<boolean> {
  const isOtherMarker = (row: Row) => {
    const event = eventOfRow(row);
    return event.type === "marker" && isS3Version(event) && event.id !== id && !removing.has(event.id);
  };
  for await (const rows of rangePages(cluster, versions, pageRows))
    if (rows.some((row) => isS3Version(listedFile(clientId, row)))) return false;
  for await (const rows of rangePages(cluster, events, pageRows)) if (rows.some(isOtherMarker)) return false;
  return true;
}
