/**
 * Restores and removes versions during an upgrade: while the cluster is still at level 3, which has no commands for
 * version histories, and while its rows are being migrated to level 4.
 */

import type { CommandOf, FileCommand } from "../../catalog/commands/command-types.ts";
import { hasLegacyRows } from "../../catalog/folders/legacy-folders.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";
import { countPresent } from "../../catalog/placement/holders.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { VersionId } from "../../catalog/versions/s3-version-id.ts";
import { migrateVersions } from "../../maintenance/leader/migration.ts";
import type { Grant } from "../request/grant.ts";
import { compareEntries } from "./history-reader.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";
import { findS3Entry, firstS3Entry, type NamedFile } from "./s3-find.ts";

const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };

/** Migrates the versions of one name immediately, so that commands can refer to its delete markers. */
export async function migrateName({ replication }: VersionOptions, { clientId, name }: NamedFile): Promise<void> {
  const { catalog } = replication;
  if (!hasFolderAndVersionRows(readLevel(catalog)) || !hasLegacyRows(catalog)) return;
  await Array.fromAsync(migrateVersions(replication, clientId, `${name}\0`));
}

/** Builds the level 3 command that makes a noncurrent version current again. */
export function legacyRestoreCommand({ clientId, name }: FileRecord, newName: FileName, at: WallMs): CommandOf<"edit"> {
  return {
    type: "edit",
    clientId,
    name,
    newName,
    at,
    replicas: undefined,
    contentType: undefined,
    ranking: [],
    preconditions,
  };
}

/** Builds the level 3 command that removes the entry with this id; undefined if there is no such entry. */
export async function legacyRemovalCommand(
  options: VersionOptions,
  {
    grant: { clientId },
    mayShorten: bypassesGovernance,
  }: { readonly grant: Grant; readonly mayShorten?: true | undefined },
  { name, id }: { readonly name: FileName; readonly id: VersionId },
): Promise<FileCommand | undefined> {
  const { replication, clock } = options;
  const [source, file, at, seen] = [historySourceOf(options), { clientId, name }, clock.wallMs(), replication.applied];
  const entry = await findS3Entry(source, file, id);
  if (entry === undefined) return undefined;
  const latest = await firstS3Entry(source, file);
  const isLatest = latest !== undefined && compareEntries(latest, entry) === 0;
  const next = await firstS3Entry(source, file, entry);
  if (entry.type === "marker") {
    if (next?.type !== "version") return undefined;
    const restore = legacyRestoreCommand(next.record, name, at);
    return isLatest
      ? { ...restore, noOverwrite: true, seen }
      : { ...restore, newName: undefined, countsAs: "replaced" };
  }
  const { blobId } = entry.record.blob;
  if (isLatest && next?.type === "version" && countPresent(next.record.holders) > 0)
    return { ...legacyRestoreCommand(next.record, name, at), replaces: blobId, seen, bypassesGovernance };
  return {
    type: "remove",
    clientId,
    name: entry.record.name,
    blobId,
    isPermanent: true,
    preconditions,
    bypassesGovernance,
    at,
  };
}
