/** Takes a directory of `deposito server` from inspected to ready to run: locked, with its manifest and secrets stored. */

import { DepositoError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import { isAboutAnotherStore, OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import { FailStop } from "../storage/disk/fail-stop.ts";
import { layoutOf } from "../storage/disk/layout.ts";
import type { DiskLock } from "../storage/disk/storage-disk.ts";
import { peekHardState } from "../storage/log/hard-state-file.ts";
import { fileSystemWarnings, requireSafeFileSystem } from "../storage/system/mounts.ts";
import { systemDisk } from "../storage/system/system-disk.ts";
import { hiddenKeyAdvice } from "./announce.ts";
import { explainOutdated, formerMemberRefusal, foundingRefusal } from "./changed-machine.ts";
import { newServerDirectory, updatedServerDirectory } from "./choose-manifest.ts";
import type { Inspection } from "./directory/inspect-directory.ts";
import { noteMountedState } from "./directory/mounted-state.ts";
import { findServerDirectory, type LastStart, type ServerDirectory } from "./directory/server-directory.ts";
import {
  lockServerDirectory,
  lockStoredDirectory,
  repairServerFiles,
  writeLastStart,
  writeServerDirectory,
} from "./directory/write-directory.ts";
import { joinWithToken } from "./join/join-with-token.ts";
import { lastStartOf, lostTlsWarnings, previousStart, recordOfStart } from "./last-start.ts";
import { type MachineNetwork, probeNetwork } from "./machine-network.ts";
import { refusal } from "./refusal.ts";
import { type ServerConfig, serverConfig } from "./server-config.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

export interface OpenServer extends ServerConfig {
  readonly settings: ServerSettings;
  readonly inspection: Inspection;
  readonly directory: ServerDirectory;
  readonly lock: DiskLock;
  /** What has changed for the worse since an earlier start, or may at the next. */
  readonly warnings: readonly string[];
  readonly lastStart: LastStart;
  /** The paths that were damaged. */
  readonly repaired: readonly string[];
}

/**
 * Changes the manifest and secrets before they are stored, for a server that joins a cluster or has further disks.
 * `planned` is what the directory holds, or for a blank one what a founding server would store.
 */
export type AdjustDirectory = (planned: ServerDirectory, network: MachineNetwork) => Promise<ServerDirectory>;

/**
 * Writes nothing unless the settings are valid and `adjust` has succeeded.
 * @throws {DepositoError} `config-invalid`, `data-directory-in-use`, `data-directory-foreign`
 */
export async function openServer(
  settings: ServerSettings,
  inspection: Inspection,
  adjust: AdjustDirectory = async (planned) => planned,
): Promise<OpenServer> {
  const { layout, stored } = inspection;
  refuseUnsafeDisk(inspection, settings);
  const network = await probeNetwork();
  const planned =
    stored === undefined
      ? await newServerDirectory(layout, settings, network)
      : updatedServerDirectory(stored, settings);
  // Validated before an invitation is spent.
  const start = { ...serverConfig(settings, planned, network), settings, planned, isBlank: stored === undefined };
  const directory = await adjust(await joinWithToken(start), network);
  // A blank disk that joins its machine after the import has that record from another disk.
  if (inspection.minio === "unimported" && directory.manifest.minioImport?.isFinished !== true)
    throw refusal(`${layout.root} holds MinIO's data that has not been imported: restart the server`);
  const refused =
    formerMemberRefusal(directory, settings) ??
    foundingRefusal(directory, settings, stored !== undefined) ??
    (await storedRefusal(directory));
  if (refused !== undefined) throw refused;
  if (directory.manifest.needsRootKey && settings.rootKey === undefined && settings.isAnonymous)
    throw refusal(hiddenKeyAdvice);
  const config = serverConfig(settings, directory, network);
  const lastStart = recordOfStart(previousStart(layout), lastStartOf(config, network));
  const lock = await (stored === undefined ? lockServerDirectory(layout) : lockStoredDirectory(layout));
  const files = await repairServerFiles(layout, { supplied: settings.secrets });
  // In a blank directory, a power cut during the first start explains a damaged lock.
  const repaired = [...(lock.wasRepaired && stored !== undefined ? [layout.lock] : []), ...files.repaired];
  try {
    if (JSON.stringify(findServerDirectory(layout.root, settings.secrets)) !== JSON.stringify(stored))
      throw new DepositoError("data-directory-in-use", `another process has just changed ${layout.root}: start again`);
    await writeServerDirectory(directory);
    await writeLastStart(layout, lastStart);
  } catch (error) {
    await lock.release();
    throw error;
  }
  const warnings = [
    ...lostTlsWarnings(lastStart),
    ...noteMountedState(layout),
    ...fileSystemWarnings(layout.data),
    ...files.warnings,
  ];
  return { ...config, settings, inspection, directory, lock, lastStart, warnings, repaired };
}

/** Refuses only a blank directory. MinIO's data is a store that exists, and its set-up must keep starting. */
function refuseUnsafeDisk({ layout, stored, minio }: Inspection, { acceptsUnsafeDisk }: ServerSettings): void {
  if (stored === undefined && minio !== "unimported" && !acceptsUnsafeDisk) requireSafeFileSystem(layout.data);
}

/**
 * The refusal that an earlier start has stored. It is read without the lock: a refused directory is tried again and
 * again, and no try may get in the way of the reset or the restore that the refusal advises.
 */
async function storedRefusal(
  directory: Pick<ServerDirectory, "layout" | "manifest">,
): Promise<DepositoError | undefined> {
  const { layout, manifest } = directory;
  const options = { disk: systemDisk, failStop: new FailStop() };
  // A file that cannot be read is left to the node, which names the cause.
  const reason = (await peekHardState(layoutOf(layout.data), options).catch(() => undefined))?.outdated;
  if (reason === undefined || (manifest.isSeparate && isAboutAnotherStore(reason))) return undefined;
  return explainOutdated(new OutdatedDirectoryError(manifest.nodeId as NodeId, reason), directory);
}
