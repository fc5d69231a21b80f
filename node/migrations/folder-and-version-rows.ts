/**
 * Migrates folders and versions from the rows of level 3 to those of level 4. It finds rows in the old format and proposes
 * their migration one page at a time (`catalog/apply/migrate.ts`).
 *
 *   each client ──► its rules and publications ──► the marker files of its buckets ──► its noncurrent versions ──► finish
 *
 * A publication is a folder's public access. A marker file is an empty file that records a bucket, such as `photos/`.
 *
 * It persists no state: the next leader skips what is already migrated. Current files keep their format, and are read
 * only by `markCappedCounts`.
 */

import { type ClientId, parseReplicaCount } from "../base/ids.ts";
import { wantedReplicaCount } from "../catalog/apply/prechecks.ts";
import { bucketOf } from "../catalog/folders/folder.ts";
import { readPrefixes } from "../catalog/folders/read-folders.ts";
import { type FileName, noncurrentPrefixOf, originalName } from "../catalog/model/names.ts";
import type { FileRecord } from "../catalog/model/types.ts";
import { storingMembers } from "../catalog/placement/members.ts";
import {
  afterFilePrefix,
  clientRange,
  fileRange,
  keyAfter,
  parseFileKeyName,
  publicationsKey,
  rangeFrom,
} from "../catalog/tables/keys.ts";
import { listedFile } from "../catalog/tables/listed-file.ts";
import { rangePages } from "../catalog/tables/range-pages.ts";
import { clientOfRow } from "../catalog/tables/read-rows.ts";
import { isS3Version } from "../catalog/versions/history-entries.ts";
import { isMigrated } from "../catalog/versions/legacy-versions.ts";
import type { Replication } from "../consensus/types.ts";
import { type CountGrowthOptions, raiseFiles } from "../maintenance/leader/count-growth.ts";

type ClusterView = Pick<Replication, "catalog" | "propose">;

export interface RowMigrationOptions extends CountGrowthOptions {
  readonly defaultReplicas: number;
}

/** Kept small: every node applies a page in one step, and answers no heartbeat meanwhile. */
const pageRows = 64;

/** Proposes the whole migration, client by client, and yields progress messages. */
export async function* migrateFoldersAndVersions(options: RowMigrationOptions): AsyncGenerator<string, void> {
  const { cluster } = options;
  let versions = 0;
  for await (const rows of rangePages(cluster, clientRange(undefined)))
    for (const { clientId, hasRules } of rows.map(clientOfRow)) {
      if (hasRules === true || cluster.catalog.get(publicationsKey(clientId)) !== undefined)
        await cluster.propose({ type: "migrate", clientId, buckets: [], versions: [] });
      yield* migrateMarkers(cluster, clientId);
      for await (const count of migrateVersions(cluster, clientId)) {
        versions += count;
        yield `${versions} of ${cluster.totals().noncurrent?.files ?? 0} earlier versions are converted`;
      }
    }
  for await (const _ of markCappedCounts(options)) yield "looking for files with fewer replicas than the default";
  await cluster.propose({ type: "finish-migration" });
}

/**
 * Migrates the client's marker files. A marker sorts first in its bucket, so the scan skips the rest of each bucket.
 */
async function* migrateMarkers(cluster: ClusterView, clientId: ClientId): AsyncGenerator<string, void> {
  for (let range = fileRange(clientId, "", undefined); ;) {
    const rows = await cluster.catalog.range({ ...range, limit: pageRows });
    const names = rows.map(({ key }) => parseFileKeyName(key));
    const buckets = names.filter(
      (name) => name === bucketOf(name) && readPrefixes(cluster.catalog, clientId, name).length === 0,
    );
    if (buckets.length > 0) await cluster.propose({ type: "migrate", clientId, buckets, versions: [] });
    const last = rows.at(-1);
    if (last === undefined || rows.length < pageRows) return;
    const bucket = bucketOf(parseFileKeyName(last.key));
    range = rangeFrom(range, bucket === "" ? keyAfter(last.key) : afterFilePrefix(clientId, bucket));
    yield "converting the settings of buckets";
  }
}

/** Migrates the client's noncurrent versions. Yields how many each step has finished, or has found finished. */
async function* migrateVersions(cluster: ClusterView, clientId: ClientId): AsyncGenerator<number, void> {
  let nameOfLastS3Version: FileName | undefined;
  for await (const rows of rangePages(cluster, fileRange(clientId, noncurrentPrefixOf(""), undefined))) {
    const versions = rows.flatMap((row) => {
      const file = listedFile(clientId, row);
      // A name's versions come newest first. `isNewest` means that S3 lists no newer noncurrent version of the name. It
      // matters only for an S3 version, which may then need a delete marker (`impliedMarker`).
      const isNewest = nameOfLastS3Version !== originalName(file.name);
      if (isS3Version(file)) nameOfLastS3Version = originalName(file.name);
      return isMigrated(file) ? [] : { name: file.name, isNewest };
    });
    for (let offset = 0; offset < versions.length; offset += pageRows) {
      const batch = versions.slice(offset, offset + pageRows);
      await cluster.propose({ type: "migrate", clientId, buckets: [], versions: batch });
      yield batch.length;
    }
    yield rows.length - versions.length;
  }
}

/**
 * Marks the files that got fewer replicas than the default because the cluster had too few nodes, so that their counts
 * rise when nodes join. Level 3 did not record that. A count is taken as capped if it is a default, is below what a new
 * file would get, and the cluster was founded with no more nodes than that count. The last condition leaves alone the
 * files of a cluster whose operator has only raised `defaultReplicas`.
 */
export async function* markCappedCounts(options: RowMigrationOptions): AsyncGenerator<void, void> {
  const { cluster, clock } = options;
  const assumedDefault = parseReplicaCount(options.defaultReplicas);
  const epochs = storingMembers(cluster.members()).map(({ membershipEpoch }) => membershipEpoch);
  const founders = epochs.filter((membershipEpoch) => membershipEpoch === Math.min(...epochs)).length;
  if (options.defaultReplicas <= founders) return;
  const isUnmarked = (file: FileRecord) =>
    file.cappedFrom === undefined &&
    file.replicas >= founders &&
    file.replicas < (wantedReplicaCount(cluster.catalog, file, { at: clock.wallMs(), assumedDefault }) ?? 0);
  yield* raiseFiles(options, isUnmarked, assumedDefault);
}
