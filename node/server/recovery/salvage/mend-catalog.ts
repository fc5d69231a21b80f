/**
 * Turns the remains of a catalog and of a log into a consistent catalog, and reports what is lost or doubtful.
 *
 *   check the files ──► rebuild ──► apply the rest of the log ──► close doubtful access ──► rebuild
 */

import { randomBytes, randomUUID } from "node:crypto";
import { counted } from "../../../../client/display/counted.ts";
import {
  type ClientId,
  type ClusterId,
  logIndex,
  type NodeId,
  newIncarnation,
  type Sha256,
} from "../../../base/ids.ts";
import { foundingWrites } from "../../../catalog/apply/apply.ts";
import { currentLevel, hasFeature } from "../../../catalog/model/level.ts";
import { originalName } from "../../../catalog/model/names.ts";
import type { CatalogReader } from "../../../catalog/model/types.ts";
import { checkFiles } from "../../../catalog/salvage/check-files.ts";
import { accessRange, closeAccess, dependsOnTags, type Randomness } from "../../../catalog/salvage/close-access.ts";
import { rebuildCatalog } from "../../../catalog/salvage/rebuild.ts";
import { hasGapIn, isDoubtful, rowsIn, tablesRange, type WritableCatalog } from "../../../catalog/salvage/remains.ts";
import { table } from "../../../catalog/tables/key-space.ts";
import { clusterKeysKey, levelKey, migrationKey } from "../../../catalog/tables/keys.ts";
import { metaWrite, readMeta } from "../../../catalog/tables/meta.ts";
import { fileOfRow, readLevel } from "../../../catalog/tables/read-rows.ts";
import { refusal } from "../../refusal.ts";
import type { CatalogRemains } from "./catalog-remains.ts";
import { type LogRemains, replay } from "./log-remains.ts";
import { awaitsFounding, type Source } from "./source.ts";

const random: Randomness = {
  newHash: () => randomBytes(32).toString("hex") as Sha256,
  newId: () => randomUUID() as ClientId,
};

const subjects = [
  [table.storeSettings, table.storeSettings, "the store's settings; review deposito settings and deposito notify ls"],
  [table.clusterKeys, table.clusterKeys, "the cluster's encryption keys, without which encrypted files cannot be read"],
  [table.webhooks, table.remotes, "webhooks and remotes; review deposito webhook ls and deposito remote ls"],
  [table.folder, table.keptPeriods, "folder rules and bucket settings; review deposito rule ls"],
  [table.file, table.file, "files and versions"],
  [table.event, table.event, "delete markers"],
  [table.remoteObject, table.objectEntry, "the places of replicas on remotes; review deposito status --files"],
  [table.outbox, table.outbox, "events that await delivery"],
] as const;

const labels = { lost: "lost", doubtful: "may have earlier settings", returned: "may have been deleted" };

const closedNotes = [
  "access is closed, because a revocation or a denial may be lost: all secrets, keys, users, groups, policies, links " +
    "and publications end. Bucket policies keep only their denials, and built-in policies allow nothing until you define them again",
  "to get back in, start the server with DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD, or use the admin token. " +
    "Then run deposito client ls, and deposito client new-secret ID for each other client",
];

export async function mendCatalog(
  source: Source,
  remains: CatalogRemains,
  log: LogRemains,
): Promise<{ readonly catalog: CatalogReader; readonly hasLoss: boolean; readonly isAccessClosed: boolean }> {
  const { scratch, report } = source;
  const rebuilt = async (rows: CatalogReader): Promise<WritableCatalog> => {
    if (!hasFeature(readLevel(rows), "folderAndVersionRows") || rows.get(migrationKey) !== undefined)
      throw refusal(
        "a catalog below level 4 that has lost rows cannot be salvaged: run deposito restore with a backup",
      );
    const target = await scratch.catalog();
    await rebuildCatalog(rows, target, random);
    return target;
  };
  const hasGaps = remains.gaps.length > 0;
  const isAccessDoubtful = hasGaps && (await reportGaps(source, remains));
  const catalog = hasGaps ? await rebuilt(remains.catalog) : remains.catalog;
  const tail = log.last - readMeta(catalog).applied.index;
  if (hasGaps && tail > 0)
    report(`doubtful: the last ${counted(tail, "log entry", "log entries")}, as far as they depend on lost rows`);
  const lostEntries = await replay(catalog, log);
  if (lostEntries > 0) report(`lost: ${counted(lostEntries, "log entry", "log entries")}`);
  // A truncated log looks whole. Only a current hard state says where the log ended.
  const mayLackChanges = lostEntries > 0 || remains.applied === undefined || !source.isStateCurrent;
  if (mayLackChanges) report("doubtful: recent changes may be undone, so deleted or replaced files may have returned");
  if (!hasGaps && !mayLackChanges) {
    report(
      awaitsFounding(source)
        ? "the rows are as the last salvage or restore installed them; whatever that lost is still lost"
        : "nothing is lost: the rows match the catalog's digest, and the log is complete",
    );
    return { catalog, hasLoss: false, isAccessClosed: false };
  }
  const isAccessClosed = isAccessDoubtful || mayLackChanges;
  if (isAccessClosed) {
    await closeAccess(catalog, readMeta(catalog).applied.index, random);
    for (const note of closedNotes) report(note);
  } else report("keys, users, policies and published folders are intact");
  // A stored response could tell a retry that a lost file is stored.
  for await (const { key } of rowsIn(catalog, tablesRange(table.command, table.responseJournal)))
    await catalog.write([{ key, value: undefined }]);
  return { catalog: await rebuilt(catalog), hasLoss: true, isAccessClosed };
}

/** Returns whether the gaps may give somebody access. */
async function reportGaps({ report }: Source, remains: CatalogRemains): Promise<boolean> {
  for (const [first, last, subject] of subjects)
    if (hasGapIn(remains, tablesRange(first, last))) report(`may be missing or outdated: ${subject}`);
  if (isDoubtful(remains, clusterKeysKey) && remains.catalog.get(clusterKeysKey) === undefined)
    report(
      "no encryption keys are left, so any encrypted files become unreadable, even with your own key. " +
        "If the store has such files, run deposito restore with a backup instead",
    );
  const counts = { lost: 0, doubtful: 0, returned: 0 };
  for await (const { type, file } of checkFiles(remains)) {
    const original = originalName(file.name);
    const name = `${original === undefined ? "" : "a version of "}${JSON.stringify(original ?? file.name)}`;
    report(`${labels[type]}: ${name}, client ${file.clientId}, blob ${file.blob.blobId}`, {
      finding: type,
      name: original ?? file.name,
      isCurrent: original === undefined,
      clientId: file.clientId,
      blobId: file.blob.blobId,
    });
    counts[type] += 1;
  }
  if (counts.lost > 0)
    report(
      `files and versions listed as lost: ${counts.lost}. To write out their blobs, salvage with --blobs-to FOLDER, ` +
        "which also works afterwards",
    );
  if (counts.doubtful > 0)
    report("the files that may have earlier settings lose their public ACLs; review their locks");
  if (hasGapIn(remains, accessRange) || counts.returned > 0) return true;
  return counts.doubtful > 0 && (await dependsOnTags(remains.catalog));
}

/** Makes up the rows that every catalog has, if they are lost. The restore replaces the members and the identity anyway. */
export async function supplyIdentity(
  { state, report }: Source,
  remains: CatalogRemains,
  { id, clusterName, lastIndex }: { readonly id: NodeId; readonly clusterName: string; readonly lastIndex: number },
): Promise<void> {
  const { catalog } = remains;
  const address = { host: "localhost", port: 1 };
  const { writes } = foundingWrites({
    clusterId: state?.clusterId ?? (randomUUID() as ClusterId),
    clusterName,
    level: currentLevel,
    members: [{ id, incarnation: newIncarnation(), role: "voter", zone: "default", api: address, peer: address }],
  });
  const isLost = (key: Uint8Array) => catalog.get(key) === undefined && isDoubtful(remains, key);
  if (isLost(levelKey)) report(`lost: the cluster's level. It becomes ${currentLevel}, which may prevent a downgrade`);
  await catalog.write(
    writes.filter(({ key }) =>
      key[0] === table.meta ? !catalog.get(key) : key[0] !== table.storeSettings && isLost(key),
    ),
  );
  if (remains.applied !== undefined) return;
  // No entry may be applied twice, and no version number be used again.
  const meta = readMeta(catalog);
  let index = Math.max(lastIndex, meta.applied.index);
  for await (const row of rowsIn(catalog, tablesRange(table.file))) index = Math.max(index, fileOfRow(row).version);
  await catalog.write([
    metaWrite({ ...meta, applied: { index: logIndex(index), term: state?.term ?? meta.applied.term } }),
  ]);
}
