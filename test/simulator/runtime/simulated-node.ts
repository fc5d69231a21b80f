import { basename } from "node:path";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { type BlobId, logIndex, type NodeId } from "../../../node/base/ids.ts";
import type { Logger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { currentLevel, firstLevel } from "../../../node/catalog/model/level.ts";
import type { MemberRole } from "../../../node/catalog/model/types.ts";
import type { Config } from "../../../node/config/config.ts";
import { runUntilStopped } from "../../../node/node.ts";
import { decodeRow } from "../../../node/storage/blobs/segments/segment-index.ts";
import { baseKey, decodeBase, decodeUnchained, entryKey } from "../../../node/storage/log/entry-codec.ts";
import { decodeSlot, slotBytes } from "../../../node/storage/log/hard-state-slot.ts";
import { isIntact } from "../../support/encoded-replica.ts";
import { blobsIn, holdsIntact, indexKeyOf, isRemoved, lastRecordOf, removedIn } from "../../support/segment-records.ts";
import type { Checks } from "../checkers/checks.ts";
import { Violation, violationOf } from "../checkers/violation.ts";
import type { Coverage } from "../coverage.ts";
import { SimulatedDisk } from "../disk/simulated-disk.ts";
import { pageBytes } from "../disk/simulated-file.ts";
import type { DamagedNodes } from "../faults/damaged-nodes.ts";
import type { SimulatedHosts } from "../network/hosts.ts";
import { createNetwork } from "../network/network.ts";
import type { Plan } from "../plan.ts";
import {
  blobOfFile,
  type CopyLocation,
  extentLocations,
  findIntactCopy,
  isDurableCopy,
  locationKey,
} from "./intact-copies.ts";
import { SeededRandom, toRandomSource } from "./seeded-random.ts";
import { SimulatedProcess } from "./simulated-process.ts";
import type { Timeline } from "./timeline.ts";
import type { Trace } from "./trace.ts";

const empty = Buffer.alloc(0);

/** Room on each disk, unless a fault takes it. */
export const capacityBytes = 256 << 20;

/** What a node needs from the world that it runs in. */
interface NodeWorld {
  readonly plan: Plan;
  readonly timeline: Timeline;
  readonly trace: Trace;
  readonly coverage: Coverage;
  readonly hosts: SimulatedHosts;
  readonly checks: Checks;
  readonly damagedNodes: DamagedNodes<SimulatedNode>;
  mayLoseFiles: boolean;
  loggerOf(node: NodeId): Logger;
  fail(violation: Violation): void;
}

/** One node of the world: a disk that stays, and one process after the other on it. */
export class SimulatedNode {
  readonly id: NodeId;
  readonly #world: NodeWorld;
  readonly #config: Config;
  readonly #random: SeededRandom;
  readonly #diskRandom: SeededRandom;
  /** How wrong its wall clock goes. */
  skewMs: number;
  #starts = 0;
  #process: SimulatedProcess | undefined;
  /** The highest level that the release on its disk follows; a process keeps that of its start. */
  installedLevel: number;
  #level: number = firstLevel;
  /** Why the last process ended by itself. */
  exitError: unknown;
  /** Peers do not accept its data directory as the one that they know, so it may never take part again. */
  isLost = false;
  /** It learned that it was removed: its data directory is of no use any more. */
  wasRemoved = false;
  /** It is not started again until that is allowed. */
  isKeptDown = false;
  /** Something on its disk was changed behind its back. */
  isDamaged = false;
  /** Blobs of which a copy on its disk has gone bad. */
  readonly #rottedBlobs = new Set<BlobId>();
  /** Copies on its disk that were removed, and its index does not know it any more: places as `locationKey` names them. */
  readonly #removed = new Set<string>();
  #disk: SimulatedDisk;

  constructor(world: NodeWorld, id: NodeId, config: Config) {
    this.id = id;
    this.#world = world;
    this.#config = config;
    this.#random = new SeededRandom(world.plan.seed, `chance of ${id}`);
    this.skewMs = this.#random.between(-2000, 2000);
    this.installedLevel = world.plan.upgradesAfter === undefined ? currentLevel : world.plan.upgradesFrom;
    this.#diskRandom = new SeededRandom(world.plan.seed, `disk of ${id}`);
    this.#disk = this.#newDisk();
  }

  /** The LevelDB that says where its small blobs lie. */
  get #indexPath(): string {
    return `/${this.id}/segment-index`;
  }

  get disk(): SimulatedDisk {
    return this.#disk;
  }

  #newDisk(): SimulatedDisk {
    this.#removed.clear();
    const { timeline, plan } = this.#world;
    return new SimulatedDisk({
      // What a disk has done reaches the process that asked for it, and no other.
      clock: {
        after: (delayMs, task) => {
          const process = this.#process;
          // Without a process, the disk is worked on by hand.
          return timeline.after(delayMs, () => (process === undefined ? task() : process.run(task)));
        },
      },
      random: () => this.#diskRandom.next(),
      walBytes: plan.walBytes,
      capacityBytes,
      observer: {
        removing: (path) => this.#beforeRemove(path),
        // What was left of a segment is somewhere else by then.
        removed: (path) => {
          if (path.startsWith(`/${this.id}/segments/`)) this.#world.checks.checkReplicasDurable(this.id);
        },
        writingRows: (path, writes) => {
          if (path !== this.#indexPath) return;
          this.#reportDestruction(
            writes.flatMap(({ key, value }) => removedIn(key, value)?.blobId ?? []),
            "removing it",
          );
        },
      },
    });
  }

  get role(): MemberRole | undefined {
    return this.#config.nodes.find(({ id }) => id === this.id)?.role;
  }

  /** The highest level that the process follows. */
  get level(): number {
    return this.#level;
  }

  /** The process that runs; undefined when none does. */
  get process(): SimulatedProcess | undefined {
    return this.#process;
  }

  start(): void {
    if (this.#process !== undefined || this.isKeptDown) return;
    const { timeline, hosts, plan, trace, checks } = this.#world;
    this.#starts += 1;
    this.exitError = undefined;
    this.#level = this.installedLevel;
    const process: SimulatedProcess = new SimulatedProcess({
      node: this.id,
      number: this.#starts,
      timeline,
      skewMs: () => this.skewMs,
      onThrow: (error) => this.#die(process, error),
    });
    this.#process = process;
    trace.record("start", this.id);
    checks.onStart(this.id);
    const { clock } = process;
    const random = toRandomSource(this.#random);
    process.run(() => {
      runUntilStopped({
        config: this.#config,
        nodeId: this.id,
        logger: this.#world.loggerOf(this.id),
        environment: {
          clock,
          random,
          network: createNetwork(hosts, process),
          disk: this.disk.boot(),
          newMetrics: createMetrics,
          level: this.#level,
          tuning: plan.tuning,
          // As in real groups, a buffer is small beside a catalog that outgrows its disk.
          storage: { installWriteBufferBytes: 2 << 10 },
          gcSettings: plan.gcSettings,
          blobCacheBytes: plan.blobCacheBytes,
          segments: () => plan.segments,
          observer: checks.observerFor(this.id),
        },
        stop: process.stop.signal,
        die: (error) => this.#die(process, error),
      }).then(
        () => this.#exit(process, "kill", "stopped"),
        (error: unknown) => this.#die(process, error),
      );
    });
  }

  /** Asks the process to stop in order. */
  stop(): void {
    const process = this.#process;
    process?.run(() => process.stop.abort(new DepositoError("no-quorum", "this node is stopping")));
  }

  /** `kill -9`: what the process wrote is still in the hands of the operating system. A power cut takes that, too. */
  crash(how: "kill" | "power-cut"): void {
    if (this.#process !== undefined) this.#exit(this.#process, how);
    else this.disk.crash(how);
    if (how === "power-cut") this.#world.checks.checkReplicasDurable(this.id);
  }

  /** The term of a log entry that outlives a power cut; undefined: there is none. Unknown of one that was trimmed, and of a
   *  disk that was damaged. */
  durableTermOf(index: number): number | undefined | "unknown" {
    if (this.isDamaged) return "unknown";
    for (const path of this.#disk.levelDbsIn(`/${this.id}`, "log-")) {
      const base = decodeBase(this.#disk.durableRow(path, baseKey) ?? empty);
      if (base !== undefined && base.index >= index) return "unknown"; // trimmed: it is in the catalog
      const row = this.#disk.durableRow(path, entryKey(index));
      const stored = row && decodeUnchained(row, logIndex(index));
      if (stored !== undefined && !("damage" in stored)) return stored.at.term;
    }
    return undefined;
  }

  /** Term and vote as they outlive a power cut. Unknown of a disk that was damaged. */
  durableVote(): { readonly term: number; readonly votedFor?: NodeId | undefined } | undefined | "unknown" {
    if (this.isDamaged) return "unknown";
    const bytes = this.#disk.durableBytes(`/${this.id}/hard-state`);
    if (bytes === undefined) return undefined;
    const slots = [0, pageBytes].map((offset) => decodeSlot(bytes.subarray(offset, offset + slotBytes)));
    return slots.toSorted((one, other) => (other?.sequence ?? 0) - (one?.sequence ?? 0))[0]?.state;
  }

  /** Flips a bit of the good copy that lies here. */
  rot(blobId: BlobId, random: SeededRandom): void {
    const copy = this.#findIntactCopy(blobId);
    if (copy === undefined) return;
    const extents = extentLocations(this.#disk, copy.path);
    const location = extents.length === 0 ? copy : random.pick([copy, ...extents]);
    // It may be the last good copy of another blob, too.
    if (this.#disk.hasOtherLink(location.path)) return;
    this.#disk.flip(location.path, location.offsetBytes + random.int(location.lengthBytes), random.int(8));
    this.#rottedBlobs.add(blobId);
    this.#world.trace.record("rot", this.id, blobId);
  }

  /** Whether a blob outlives a power cut here. A damaged disk is not asked, nor for what has rotted on it. */
  hasDurably(blobId: BlobId): boolean {
    if (this.isDamaged || this.#rottedBlobs.has(blobId)) return true;
    return this.#disk.testIncludingUnmounted(() => {
      if (isDurableCopy(this.#disk, `/${this.id}/blobs/${blobId.slice(0, 2)}/${blobId}`)) return true;
      const segments = this.#disk.filesIn(`/${this.id}/segments`).toReversed();
      return segments.some((path) => holdsIntact(this.#disk.durableFile(path) ?? Buffer.alloc(0), blobId));
    });
  }

  hasIntactCopy(blobId: BlobId, without?: string): boolean {
    return this.#disk.testIncludingUnmounted(() => this.#findIntactCopy(blobId, without) !== undefined);
  }

  #findIntactCopy(blobId: BlobId, without?: string): CopyLocation | undefined {
    return findIntactCopy(this.#disk, `/${this.id}`, blobId, { without, removed: this.#removed });
  }

  /** Whether a small blob lies here as it was written, without a row in the index. What a damaged index has lost is made anew. */
  isUnindexed(blobId: BlobId): boolean {
    const rows = this.#disk.rowsOf(this.#indexPath).filter(isBlobRow);
    const blobs = rows.map((row) => decodeRow(row)?.blob.blobId);
    if (blobs.includes(undefined) || blobs.includes(blobId)) return false;
    const paths = this.#disk.filesIn(`/${this.id}/segments`);
    const files = paths.map((path) => ({ path, bytes: this.#disk.visibleFile(path) ?? Buffer.alloc(0) }));
    const found = blobsIn(files).get(blobId);
    const bytes = files.find(({ path }) => path === found?.path)?.bytes;
    const key = indexKeyOf(blobId);
    if (found === undefined || bytes === undefined) return false;
    if (isRemoved(found, removedIn(key, this.#disk.rowOf(this.#indexPath, key)))) return false;
    return isIntact(bytes.subarray(found.offsetBytes, found.offsetBytes + found.lengthBytes));
  }

  /** Unfinished blobs on its disk, and those for which `isReferenced` answers false. */
  orphans(isReferenced: (blobId: BlobId) => boolean): readonly string[] {
    const small = this.#disk
      .rowsOf(this.#indexPath)
      .flatMap((row) => decodeRow(row)?.blob.blobId ?? [])
      .filter((blobId) => !isReferenced(blobId));
    const files = this.#disk
      .contents()
      .map(({ path }) => path)
      .filter((path) => {
        if (path.startsWith(`/${this.id}/blobs/stage/`)) return true;
        return path.startsWith(`/${this.id}/blobs/`) && !isReferenced(blobOfFile(path));
      });
    return [...files, ...small];
  }

  get hasRot(): boolean {
    return this.#rottedBlobs.size > 0;
  }

  /** Another disk is put in, on which nothing is. */
  replaceDisk(): void {
    this.#rottedBlobs.clear();
    this.#disk = this.#newDisk();
    this.wasRemoved = false;
    this.isDamaged = false;
  }

  /** The data directory is removed, and a new one made, while the node is down. */
  emptyDisk(): void {
    this.#world.checks.copies.onDiskLost(this.#world.timeline.nowMs);
    this.#world.mayLoseFiles ||= this.#world.plan.hurtsCopies;
    this.#disk = this.#newDisk();
    this.isLost = true;
    this.isDamaged = true;
  }

  #beforeRemove(path: string): void {
    if (path.startsWith(`/${this.id}/blobs/`)) this.#reportDestruction([blobOfFile(path)], `removing ${path}`, path);
    if (!path.startsWith(`/${this.id}/segments/`)) return;
    const bytes = this.#disk.visibleFile(path) ?? Buffer.alloc(0);
    this.#reportDestruction(blobsIn([{ path, bytes }]).keys(), `removing ${path}`, path);
    // That a blob was removed is forgotten with its last record, and others may outlast that in older segments.
    for (const { key, value } of this.#disk.rowsOf(this.#indexPath)) {
      const removed = removedIn(key, value);
      if (removed?.segment !== Number(basename(path))) continue;
      for (const older of this.#disk.filesIn(`/${this.id}/segments`)) {
        const record =
          older === path ? undefined : lastRecordOf(this.#disk.visibleFile(older) ?? empty, removed.blobId);
        if (record !== undefined && isRemoved({ path: older, ...record }, removed))
          this.#removed.add(locationKey({ path: older, ...record }));
      }
    }
  }

  #reportDestruction(blobIds: Iterable<string>, cause: string, file?: string): void {
    this.#world.checks.beforeDestroy({
      node: this.id,
      blobIds: blobIds as Iterable<BlobId>,
      cause,
      ...(file && { file }),
    });
  }

  #die(process: SimulatedProcess, error: unknown): void {
    if (process.isDead) return;
    this.exitError = error;
    if (hasCode(error, "storage-failed")) this.#world.coverage.count("node ended by its disk");
    else if (error instanceof DepositoError) this.#onRefusal(error);
    else this.#world.fail(violationOf(this.id, error));
    this.#exit(process, "kill", `ended by itself: ${String(error)}`);
  }

  #onRefusal(error: DepositoError): void {
    const { coverage, damagedNodes } = this.#world;
    if (error.code === "not-a-member") this.wasRemoved = true;
    coverage.count("node refused to start");
    // The detection of older copies must not report a data directory that is up to date.
    if (!this.isDamaged && /older cop/.test(error.message))
      this.#world.fail(new Violation("WholeStaysIn", `${this.id} ended, and its disk is whole: ${error.message}`));
    if (error.code === "data-directory-foreign" && damagedNodes.includes(this)) this.isLost = true;
  }

  #exit(process: SimulatedProcess, how: "kill" | "power-cut", reason: string = how): void {
    if (process.isDead) return;
    this.#world.trace.record("end", this.id, reason);
    process.terminate();
    this.disk.crash(how);
    this.#process = undefined;
    this.#world.checks.onExit(this.id);
  }
}

/** Other rows of the index tell of removed blobs, and of segments. */
function isBlobRow({ key, value }: { readonly key: Uint8Array; readonly value: Uint8Array }): boolean {
  return key.length === 17 && value.length > 20;
}
