/** `deposito salvage`: makes a metadata backup from all that is intact in a damaged data directory, for a restore. */

import { appendFileSync } from "node:fs";
import { copyFile, link, mkdir, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { counted } from "../../../../client/display/counted.ts";
import { writeBackup } from "../../../backup/write.ts";
import { isDoubtful, type Remains } from "../../../catalog/salvage/remains.ts";
import { membersKey } from "../../../catalog/tables/keys.ts";
import { readMeta } from "../../../catalog/tables/meta.ts";
import { readMembers } from "../../../catalog/tables/read-rows.ts";
import { currentFileTotals } from "../../../catalog/tables/totals.ts";
import { wrongNodeError } from "../../../storage/data-directory.ts";
import { listDirectory, syncAncestors, syncDirectory } from "../../../storage/disk/directories.ts";
import { type Layout, layoutOf } from "../../../storage/disk/layout.ts";
import { lockDirectory } from "../../../storage/disk/lock-directory.ts";
import { orMissing } from "../../../storage/disk/storage-disk.ts";
import { decodeSpareLog, positionIn } from "../../../storage/log/spare-log-format.ts";
import { readMemberAddresses } from "../../../storage/member-addresses-file.ts";
import { chownToDirectoryOwner } from "../../../storage/system/directory-owner.ts";
import { readPages } from "../../../storage/system/leveldb-remains.ts";
import { systemDisk as disk } from "../../../storage/system/system-disk.ts";
import { refusal } from "../../refusal.ts";
import { type StoppedNode, writeBackupFile } from "../backup.ts";
import { type CatalogRemains, readCatalogRemains } from "./catalog-remains.ts";
import { hasAllAfter, type LogRemains, readLogRemains } from "./log-remains.ts";
import { mendCatalog, supplyIdentity } from "./mend-catalog.ts";
import { Scratch } from "./scratch.ts";
import { awaitsFounding, generationsOf, readHardState, type Source } from "./source.ts";
import { writeUnnamedBlobs } from "./unnamed-blobs.ts";

export interface SalvageRequest {
  readonly dryRun?: boolean;
  /** Write the backup there, and install nothing. */
  readonly out?: string;
  /** A folder for the blobs that no row names. */
  readonly blobsTo?: string;
  readonly report: Source["report"];
  /** `hasLoss`: rows or changes may be lost. Files may then be lost too, even if the report can name none. */
  readonly onMended?: (outcome: {
    readonly files: number;
    readonly hasLoss: boolean;
    readonly isAccessClosed: boolean;
  }) => void;
}

export interface SalvageOptions extends StoppedNode, SalvageRequest {
  readonly clusterName: string;
  /** The nodes that the configuration names. They count if the catalog's own list is in doubt. */
  readonly configured: readonly string[];
}

/**
 * Returns the path of the backup that the caller must restore, if there is one.
 * @throws {DepositoError} `data-directory-in-use`; `config-invalid` if a start or a peer repairs the directory
 */
export async function salvageNode(options: SalvageOptions): Promise<string | undefined> {
  const layout = layoutOf(options.self.dataDir);
  if ([...(await generationsOf(layout, "catalog")), ...(await generationsOf(layout, "log"))].length === 0)
    throw refusal(`${layout.root} holds no metadata: is this the right directory, and is its disk mounted?`);
  const lock = await lockDirectory(disk, layout);
  try {
    await using scratch = new Scratch(join(layout.lock, "salvage"), options.stop);
    return await salvageLocked(options, layout, scratch);
  } finally {
    await lock.release();
    await chownToDirectoryOwner(layout.root, options.logger);
  }
}

async function salvageLocked(options: SalvageOptions, layout: Layout, scratch: Scratch): Promise<string | undefined> {
  const { self, clusterName, out, blobsTo, stop } = options;
  const reportPath = join(scratch.folder, "report.txt");
  const report: Source["report"] = (line, file) => {
    appendFileSync(reportPath, `${line}\n`);
    options.report(line, file);
  };
  const { state, isStateCurrent } = await readHardState(layout);
  if (!isStateCurrent) report(`damaged: ${layout.hardState}`);
  if (state !== undefined && state.nodeId !== self.id) throw wrongNodeError(layout.root, state.nodeId, self.id);
  const source = { layout, state, isStateCurrent, scratch, report };
  const log = await readLogRemains(source);
  const remains = await readCatalogRemains(source, log);
  const canStart = await isRepairedByStart(source, remains, log);
  if (canStart && (out ?? blobsTo) === undefined)
    throw refusal(
      `${layout.root} needs no salvage: start the server, which repairs the rest by itself. If it does not, ` +
        `${repeatWithOut(options)}, and restore that file`,
    );
  await supplyIdentity(source, remains, { id: self.id, clusterName, lastIndex: log.last });
  if (out === undefined && !canStart) await refuseWithPeers(options, remains);
  const { catalog, ...outcome } = await mendCatalog(source, remains, log);
  const { files } = currentFileTotals(readMeta(catalog).totals);
  options.onMended?.({ files, ...outcome });
  report(`${counted(files, "file")} can be salvaged`);
  if (options.dryRun === true) return undefined;
  if (blobsTo !== undefined)
    await writeUnnamedBlobs({ ...options, boots: state?.boots ?? 0 }, catalog, blobsTo, report);
  const save = (path: string) =>
    writeBackupFile({ out: path, stop }, (consume) => consume(writeBackup(catalog, new Date())));
  if (out !== undefined) await save(out);
  if (out !== undefined || canStart) return undefined;
  const folder = join(layout.replaced, `${new Date().toISOString().replaceAll(":", "")}.salvage`);
  const backup = join(folder, "salvaged.backup");
  await save(backup);
  await copyFile(reportPath, join(folder, basename(reportPath)));
  await keepOriginals(layout, folder);
  report(`${folder} keeps the damaged originals and this report`);
  return backup;
}

/** A start needs one whole catalog and the log after it. It replaces a damaged log only if the catalog itself is whole. */
async function isRepairedByStart(source: Source, remains: CatalogRemains, log: LogRemains): Promise<boolean> {
  const { applied = 0, isUsable, isSpare } = remains;
  if (awaitsFounding(source)) return isUsable;
  if (source.state === undefined || !isUsable || !hasAllAfter(log, applied)) return false;
  if (applied >= log.readableAfter) return true;
  if (isSpare || !source.isStateCurrent) return false;
  const spare = decodeSpareLog(await readPages(source.layout.spareLog)).content;
  return spare !== undefined && spare.base.index <= applied && positionIn(spare, log.last) !== undefined;
}

function repeatWithOut({ dryRun }: SalvageRequest): string {
  return `repeat this command with --out FILE${dryRun === true ? " instead of --dry-run" : ""}`;
}

async function refuseWithPeers(options: SalvageOptions, remains: Remains): Promise<void> {
  const { self, configured, logger } = options;
  const ids: string[] = readMembers(remains.catalog).flatMap(({ id, state }) => (state === "lost" ? [] : id));
  if (isDoubtful(remains, membersKey))
    ids.push(
      ...configured,
      ...(await readMemberAddresses({ dataDir: self.dataDir, disk, logger })).map(({ id }) => id),
    );
  const peers = new Set(ids.filter((id) => id !== self.id));
  if (peers.size === 0) return;
  throw refusal(
    `${self.id} can get its metadata from ${[...peers].join(", ")}: start all nodes. If none of them has usable ` +
      `metadata, ${repeatWithOut(options)}, and restore the cluster from that file`,
  );
}

/** Links need no space, and read no bad sector. The restore writes into no original but the hard state. */
async function keepOriginals(layout: Layout, folder: string): Promise<void> {
  const copy = async (path: string, to: string) => writeFile(to, await readPages(path), { flush: true });
  const keep = async (paths: readonly string[], into: string) => {
    await mkdir(into, { recursive: true });
    for (const path of paths) {
      const to = join(into, basename(path));
      await orMissing(link(path, to)).catch(() => copy(path, to));
    }
    await syncDirectory(disk, into);
  };
  for (const path of [...(await generationsOf(layout, "catalog")), ...(await generationsOf(layout, "log"))])
    await keep(
      (await listDirectory(disk, path)).map((name) => join(path, name)),
      join(folder, basename(path)),
    );
  await copy(layout.hardState, join(folder, basename(layout.hardState)));
  await keep([layout.spareCatalog, layout.spareLog], folder);
  await syncAncestors(disk, folder);
}
