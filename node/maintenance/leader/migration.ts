/**
 * The leader's job that migrates the catalog from feature level 3 to 4. It finds rows in the old format and proposes
 * their migration one page at a time (`catalog/apply/migrate.ts`).
 *
 *   each client ──► its rules and publications ──► the marker files of its buckets ──► its noncurrent versions ──► finish
 *
 * A publication is a folder's public access. A marker file is an empty file that records a bucket, such as `photos/`.
 *
 * The job persists no state: the next leader skips what is already migrated. Current files keep their format, and are
 * read only by `markCappedCounts`.
 */

import type { ClientId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { readPrefixes } from "../../catalog/folders/read-folders.ts";
import { type FileName, noncurrentPrefixOf, originalName } from "../../catalog/model/names.ts";
import {
  afterFilePrefix,
  clientRange,
  fileRange,
  keyAfter,
  migrationKey,
  parseFileKeyName,
  publicationsKey,
  rangeFrom,
} from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow } from "../../catalog/tables/read-rows.ts";
import { isS3Version } from "../../catalog/versions/history-entries.ts";
import { isMigrated } from "../../catalog/versions/legacy-versions.ts";
import type { Replication } from "../../consensus/types.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";

type ClusterView = Pick<Replication, "catalog" | "propose">;

interface MigrationOptions {
  readonly cluster: ClusterView & Pick<Replication, "totals">;
  readonly logger: Logger;
  /**
   * The last step. It marks the files that got fewer replicas than the default because the cluster had too few nodes,
   * so that their counts rise when nodes join. Level 3 did not record that.
   */
  readonly markCappedCounts?: () => AsyncIterable<void>;
}

/** Kept small: every node applies a page in one step, and clients wait meanwhile. */
const pageRows = 64;
const stepsPerReport = 1000;

export function migration(options: MigrationOptions): ScanStep {
  return inSteps({
    pass: () => migrateAll(options),
    isWanted: () => options.cluster.catalog.get(migrationKey) !== undefined,
  });
}

async function* migrateAll({ cluster, logger, markCappedCounts }: MigrationOptions): AsyncGenerator<void, void> {
  logger.info("migrating the settings of folders and the versions of files to level 4");
  let versions = 0;
  let steps = 0;
  for await (const rows of rangePages(cluster, clientRange(undefined)))
    for (const { clientId, hasRules } of rows.map(clientOfRow)) {
      if (hasRules === true || cluster.catalog.get(publicationsKey(clientId)) !== undefined)
        await cluster.propose({ type: "migrate", clientId, buckets: [], versions: [] });
      yield* migrateMarkers(cluster, clientId);
      for await (const migrated of migrateVersions(cluster, clientId, "")) {
        versions += migrated;
        if (++steps % stepsPerReport === 0)
          logger.info({ versions, of: cluster.totals().noncurrent?.files }, "the migration to level 4 is in progress");
        yield;
      }
    }
  yield* markCappedCounts?.() ?? [];
  await cluster.propose({ type: "finish-migration" });
  logger.info({ versions }, "the migration to level 4 is finished");
}

/** A marker file sorts first in its bucket, so the scan skips the rest of each bucket. */
async function* migrateMarkers(cluster: ClusterView, clientId: ClientId): AsyncGenerator<void, void> {
  for (let range = fileRange(clientId, "", undefined); ; ) {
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
    yield;
  }
}

/**
 * Migrates the noncurrent versions of all names that start with `prefix`, or of exactly one name if `prefix` ends in
 * NUL. Yields the number migrated in each step.
 */
export async function* migrateVersions(
  cluster: ClusterView,
  clientId: ClientId,
  prefix: string,
): AsyncGenerator<number, void> {
  let nameOfLastS3Version: FileName | undefined;
  for await (const rows of rangePages(cluster, fileRange(clientId, noncurrentPrefixOf(prefix), undefined))) {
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
    yield 0;
  }
}
