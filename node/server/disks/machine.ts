/**
 * Decides what each disk of the machine does. `advance` looks at all disks after every event:
 *
 *   - Nothing is written until every directory has been inspected or is overdue, and the set has passed `findRefusal`.
 *   - A member runs. A blank directory founds or joins the cluster only if all directories are known to be blank.
 *   - Any other blank directory becomes a disk once a node of this machine is ready, and that node adds it.
 */

import type { Logger } from "../../base/telemetry/logger.ts";
import { formerMemberRefusal } from "../changed-machine.ts";
import { choosePeerPort } from "../choose-manifest.ts";
import type { ServerDirectory } from "../directory/server-directory.ts";
import type { MachineNetwork } from "../machine-network.ts";
import { refusal } from "../refusal.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import {
  findConflict,
  findRefusal,
  knownFrom,
  manifestOf,
  mergeKnown,
  sharedDeviceWarnings,
  whyNotInitialize,
} from "./disk-rules.ts";
import type { KnownDisk } from "./messages.ts";
import { newDiskDirectory, withPeerPort } from "./new-disk.ts";
import type { SupervisedDisk } from "./supervised-disk.ts";

export interface MachineOptions {
  readonly disks: readonly SupervisedDisk[];
  readonly settings: ServerSettings;
  readonly network: MachineNetwork;
  readonly logger: Logger;
  /** Called instead of starting any node, if a directory needs the importer. Omitted once that has run. */
  readonly onMinio?: (() => void) | undefined;
}

export class Machine {
  /** Whether all directories were blank at the start. */
  isFirstStart = false;
  readonly #options: MachineOptions;
  #settings: ServerSettings;
  #known: readonly KnownDisk[] = [];
  /** Peer ports given to new disks, which may not have bound them yet. */
  readonly #assignedPorts: number[] = [];
  #hasBegun = false;

  constructor(options: MachineOptions) {
    this.#options = options;
    this.#settings = { ...options.settings, warnings: [] };
  }

  /** The directory of a node that is ready, with the zone and machine that the cluster has; undefined if none is. */
  get readyDirectory(): ServerDirectory | undefined {
    const disk = this.#options.disks.find(({ process }) => process.isHealthy);
    if (disk?.state?.type !== "member") return undefined;
    const { directory } = disk.state;
    return { ...directory, manifest: { ...directory.manifest, ...disk.process.status.domains } };
  }

  /** Whether every disk has a problem, or waits for a node that will not come. */
  get hasFailed(): boolean {
    const isHopeless = ({ problem, phase, state }: SupervisedDisk) =>
      problem !== undefined || (phase === "idle" && state?.type === "blank");
    return this.#hasBegun && this.#options.disks.every((disk) => isHopeless(disk) && !disk.process.isServing);
  }

  /** A node that restarts later must not undo what was done to a bucket or a webhook meanwhile. */
  finishPreparation(): void {
    this.#settings = { ...this.#settings, rootKey: undefined, buckets: [], areWebhooksApplied: true };
  }

  /** Calls must not overlap. @throws {DepositoError} `config-invalid` if the directories are refused. */
  async advance(): Promise<void> {
    const { disks } = this.#options;
    // One disk has learned it, but all of them belong to that store.
    for (const { state } of this.#settings.isSeparate ? [] : disks) {
      const formerMember = state?.type === "member" ? formerMemberRefusal(state.directory, this.#settings) : undefined;
      if (formerMember !== undefined) throw formerMember;
    }
    this.#hasBegun ||= this.#begin();
    if (!this.#hasBegun) return;
    for (const disk of disks) if (disk.phase === "idle") await this.#decide(disk);
  }

  /** Stores the list of disks on each of them, so that any one can tell an unmounted disk from a new one. */
  rememberDisks(): void {
    const { disks } = this.#options;
    this.#known = mergeKnown(this.#known, knownFrom(disks.filter(({ isAccepted }) => isAccepted)));
    for (const { phase, process } of disks)
      if (phase === "running") process.send({ type: "remember", disks: this.#known });
  }

  /** Returns false if it is too early to decide. */
  #begin(): boolean {
    const { disks, logger, settings } = this.#options;
    const known = knownFrom(disks);
    const pending = disks.filter(({ state }) => state === undefined);
    if (pending.some(({ process }) => process.isResponsive)) return false;
    // Without a member, the directory that has not answered may be the only one that holds the cluster.
    if (pending.length > 0 && known.length === 0) return false;
    const reason = findRefusal(disks, known);
    if (reason !== undefined) throw refusal(reason);
    const { onMinio } = this.#options;
    if (onMinio !== undefined && disks.some(({ state }) => state !== undefined && "minio" in state && state.minio)) {
      onMinio();
      return false;
    }
    const ports = [...new Set(known.map(({ peerPort }) => peerPort))];
    const isAllKnown = disks.every((disk) => manifestOf(disk) !== undefined);
    if (settings.peer !== undefined && isAllKnown && !ports.includes(settings.peer.port))
      throw refusal(
        `the disks of this machine keep their peer ports (${ports.join(", ")}): give --peer-address one of them, or omit it`,
      );
    if (known.length === 0) this.#runFirst();
    for (const warning of [...settings.warnings, ...sharedDeviceWarnings(disks)]) logger.warn(warning);
    for (const disk of pending) disk.report("it does not respond");
    this.#known = known;
    return true;
  }

  #runFirst(): void {
    const { disks } = this.#options;
    for (const { path, state } of disks)
      if (state?.type === "unreadable")
        throw refusal(
          `${path} cannot be read (${state.reason}), and the other directories are empty. It may hold this machine's ` +
            "data, so no new cluster is created: repair it, or leave it out",
        );
    this.isFirstStart = true;
    const blank = disks.filter(({ state, phase }) => state?.type === "blank" && phase === "idle");
    // A restore or an interrupted join has left something in a marked directory.
    const first = blank.find(({ state }) => state?.type === "blank" && state.isMarked) ?? blank[0];
    first?.run({ settings: this.#settings, disks: [] });
  }

  async #decide(disk: SupervisedDisk): Promise<void> {
    const { state } = disk;
    if (state === undefined || disk.isRemoved) return;
    if ("reason" in state) return disk.report(state.reason);
    const accepted = this.#options.disks.filter((other) => other !== disk && other.isAccepted);
    // With a list of peers, an empty disk takes its predecessor's place, as an empty machine does.
    const isReplacement = this.#settings.peerList !== undefined && state.location.inode !== undefined;
    const problem =
      findConflict(disk, accepted) ??
      (state.type === "blank" && !isReplacement ? whyNotInitialize(disk, this.#known) : undefined);
    if (problem !== undefined) return disk.report(problem);
    const manifest = manifestOf(disk);
    if (manifest === undefined) return await this.#initialize(disk);
    this.#known = mergeKnown(this.#known, knownFrom([...accepted, disk]));
    disk.run({ settings: withPeerPort(this.#settings, manifest.peerPort), disks: this.#known });
  }

  /** The leader removes a silent node at whose address another one runs, if that one has a list of peers. */
  #vacatedPort({ path }: SupervisedDisk): number | undefined {
    const port = this.#known.findLast((disk) => disk.path === path)?.peerPort;
    const isTaken = this.#options.disks.some((disk) => manifestOf(disk)?.peerPort === port);
    return this.#settings.peerList === undefined || isTaken ? undefined : port;
  }

  async #initialize(disk: SupervisedDisk): Promise<void> {
    const sibling = this.readyDirectory;
    if (sibling === undefined) return;
    const { state } = disk;
    const reserved = [...this.#known.map(({ peerPort }) => peerPort), ...this.#assignedPorts];
    const peerPort = this.#vacatedPort(disk) ?? (await choosePeerPort(this.#settings, this.#options.network, reserved));
    if (disk.state !== state || disk.phase !== "idle") return;
    this.#assignedPorts.push(peerPort);
    const machine = { sibling, known: this.#known };
    disk.run({
      settings: {
        ...withPeerPort(this.#settings, peerPort),
        join: undefined,
        rootKey: undefined,
        buckets: [],
        areWebhooksApplied: true,
      },
      initial: newDiskDirectory({ path: disk.path, peerPort }, machine, this.#settings, this.#options.network),
      disks: this.#known,
    });
  }
}
