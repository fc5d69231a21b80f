/** Takes a directory of `deposito server` from inspected to ready to run: locked, with its manifest and secrets stored. */

import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../base/errors.ts";
import type { DiskLock } from "../storage/disk/storage-disk.ts";
import { hiddenKeyAdvice } from "./announce.ts";
import { blankDirectoryRefusal, formerMemberRefusal } from "./changed-machine.ts";
import { newServerDirectory, updatedServerDirectory } from "./choose-manifest.ts";
import type { Inspection } from "./directory/inspect-directory.ts";
import { findServerDirectory, type LastStart, type ServerDirectory } from "./directory/server-directory.ts";
import { lockServerDirectory, writeLastStart, writeServerDirectory } from "./directory/write-directory.ts";
import { joinWithToken } from "./join/join-with-token.ts";
import { lostTlsWarnings, previousStart, withLostTls } from "./lost-tls.ts";
import { type MachineNetwork, probeNetwork } from "./machine-network.ts";
import { refusal } from "./refusal.ts";
import { lastStartOf, type ServerConfig, serverConfig } from "./server-config.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

export interface OpenServer extends ServerConfig {
  readonly settings: ServerSettings;
  readonly inspection: Inspection;
  readonly directory: ServerDirectory;
  readonly lock: DiskLock;
  /** What has changed for the worse since an earlier start. */
  readonly warnings: readonly string[];
  readonly lastStart: LastStart;
}

/**
 * Changes the manifest and secrets before they are stored, for a server that joins a cluster or has further disks.
 * `planned` is what the directory holds, or for a blank one what a founding server would store.
 */
export type AdjustDirectory = (planned: ServerDirectory, network: MachineNetwork) => Promise<ServerDirectory>;

/**
 * Writes nothing unless the settings are valid and `adjust` has succeeded.
 * @throws {DepositoError} `config-invalid`, `data-directory-in-use`
 */
export async function openServer(
  settings: ServerSettings,
  inspection: Inspection,
  adjust: AdjustDirectory = async (planned) => planned,
): Promise<OpenServer> {
  const { layout, stored } = inspection;
  const network = await probeNetwork();
  const planned =
    stored === undefined
      ? await newServerDirectory(layout, settings, network)
      : updatedServerDirectory(stored, settings);
  // Validated before an invitation is spent.
  const start = { ...serverConfig(settings, planned, network), settings, planned, isBlank: stored === undefined };
  const directory = await adjust(await joinWithToken(start), network);
  if (settings.isExisting && stored === undefined && directory.manifest.needsRootKey)
    throw blankDirectoryRefusal(directory);
  const formerMember = formerMemberRefusal(directory, settings);
  if (formerMember !== undefined) throw formerMember;
  if (directory.manifest.needsRootKey && settings.rootKey === undefined && settings.isAnonymous)
    throw refusal(hiddenKeyAdvice);
  const config = serverConfig(settings, directory, network);
  const before = previousStart(layout);
  const present = withLostTls(before, lastStartOf(config, network));
  const isSamePlace = isDeepStrictEqual([before?.peer, before?.ownHost], [present.peer, present.ownHost]);
  const formerPeer =
    before?.formerPeer ?? (before === undefined || isSamePlace ? undefined : (before.peer ?? present.peer));
  const lastStart = { ...present, formerPeer };
  const lock = await lockServerDirectory(layout);
  try {
    if (JSON.stringify(findServerDirectory(layout.root)) !== JSON.stringify(stored))
      throw new DepositoError("data-directory-in-use", `another process has just changed ${layout.root}: start again`);
    await writeServerDirectory(directory);
    await writeLastStart(layout, lastStart);
  } catch (error) {
    await lock.release();
    throw error;
  }
  return { ...config, settings, inspection, directory, lock, lastStart, warnings: lostTlsWarnings(lastStart) };
}
