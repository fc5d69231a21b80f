/** What every step of an import or a dry run knows: the directories, the settings, and where its output goes. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { repeatEvery, systemClock } from "../base/clock.ts";
import { hasCode } from "../base/errors.ts";
import { newServerDirectory, updatedServerDirectory } from "../server/choose-manifest.ts";
import { minioStamp } from "../server/directory/minio-state.ts";
import { type ServerDirectory, serverLayout } from "../server/directory/server-directory.ts";
import { findRefusal, knownFrom, manifestOf } from "../server/disks/disk-rules.ts";
import { expandDirectories } from "../server/disks/ellipsis.ts";
import { inspectDisk } from "../server/disks/inspect-disk.ts";
import { type MachineNetwork, probeNetwork } from "../server/machine-network.ts";
import { refusal } from "../server/refusal.ts";
import { type ServerConfig, serverConfig } from "../server/server-config.ts";
import type { ServerSettings } from "../server/settings/server-settings.ts";
import { refuseSeveralMachines } from "./one-machine.ts";
import type { ProblemKind } from "./problems.ts";
import { Progress } from "./progress.ts";
import { type Print, parseSkips } from "./report.ts";

export interface Job extends ServerConfig, Disposable {
  readonly settings: ServerSettings;
  /** Absolute. All that were named, and so may hold a disk of MinIO. */
  readonly sources: readonly string[];
  /** Those of them that deposito can use. A dead disk is left out, as it is by the ordinary start. */
  readonly directories: readonly string[];
  /** The directories that an earlier start has written to. */
  readonly stored: readonly ServerDirectory[];
  readonly isFinished: boolean;
  readonly network: MachineNetwork;
  readonly skips: ReadonlySet<ProblemKind>;
  readonly progress: Progress;
  readonly print: Print;
  readonly stop: AbortSignal;
}

const progressEveryMs = 5000;

/** Writes nothing. Prints the progress until the job is disposed. @throws {DepositoError} `config-invalid` */
export async function openJob(settings: ServerSettings, control: Pick<Job, "print" | "stop">): Promise<Job> {
  const skips = parseSkips(settings.importSkip);
  const sources = expandDirectories(settings.directories).map((path) => resolve(path));
  const disks = await Promise.all(sources.map(async (path) => ({ path, state: await inspectDisk(path, settings) })));
  const conflict = findRefusal(disks, knownFrom(disks));
  if (conflict !== undefined) throw refusal(conflict);
  const stored = disks.flatMap(({ state }) => (state.type === "member" ? [state.directory] : []));
  // The last step marks one disk after the other.
  const isFinished = stored.some(({ manifest }) => manifest.minioImport?.isFinished);
  const early = stored.find(({ manifest: { minioImport } }) => minioImport && minioImport.copiedWithout === undefined);
  if (isFinished && early !== undefined)
    throw refusal(
      `${early.layout.root} is a copy from before the import had finished: put the newest directory back, or leave it out`,
    );
  const usable = disks.filter(({ state }) => !("reason" in state));
  const directories = usable.map(({ path }) => path);
  for (const disk of isFinished ? [] : disks) {
    if ("reason" in disk.state) {
      if (usable.length === 0) throw refusal(disk.state.reason);
      await requireDead(disk.path, disk.state.reason);
      continue;
    }
    const manifest = manifestOf(disk);
    if (manifest === undefined ? existsSync(serverLayout(disk.path).data) : manifest.minioImport === undefined)
      throw refusal(
        `${disk.path} holds a store of deposito, and MinIO's data is imported only into a new one. Nothing was ` +
          "changed. Move MinIO's files to another directory, or delete that store with deposito reset",
      );
  }
  if (!isFinished) refuseSeveralMachines(sources, settings.peerList);
  // A former member may still have the files that its cluster imported long ago, so the flag must not simply be dropped.
  if (!isFinished && settings.join !== undefined)
    throw refusal(
      "a machine with MinIO's files cannot join a cluster: give it an empty directory, or move those files away",
    );
  if (!isFinished && settings.isExisting && stored.length === 0)
    throw refusal(
      "there are only MinIO's files here, and --existing forbids a new store. If deposito has run here before, they " +
        "may be out of date: put its data back. Leave the flag out only for the very first start",
    );
  const network = await probeNetwork();
  const planned =
    stored[0] === undefined
      ? await newServerDirectory(serverLayout(directories[0] as string), settings, network)
      : updatedServerDirectory(stored[0], settings);
  const config = serverConfig(settings, planned, network);
  const progress = new Progress();
  const stopPrinting = repeatEvery(systemClock, progressEveryMs, () => {
    progress.sample(systemClock.monotonicMs());
    if (settings.output !== "quiet") control.print([progress.text]);
  });
  const job = { settings, sources, directories, stored, isFinished, network, skips, progress };
  return { ...control, ...config, ...job, [Symbol.dispose]: stopPrinting };
}

/** A disk that still shows MinIO's files, or keeps them from this user, has a fault that the operator can correct. */
async function requireDead(path: string, reason: string): Promise<void> {
  const isAlive = await minioStamp(path).then(Boolean, (error: unknown) => hasCode(error, "config-invalid"));
  if (isAlive) throw refusal(`${reason}. If that disk is failing, leave it out: the import then uses parity`);
}
