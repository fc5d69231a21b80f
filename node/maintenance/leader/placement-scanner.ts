/**
 * The leader's repair and rebalancing job. It scans all files and proposes better holders (`placement-planner.ts`).
 * Each urgency has its own pass and cursor, so the most urgent files are handled first:
 *
 *   last ─► lacking ─► parting ─► colocated   pages of the first pass that is due, for up to half of the time
 *                             └─► quiet       one page for each poll, when no other pass is due
 *
 * An urgent pass repeats while its cause persists, with a longer pause if it was slow or found nothing to do. So a file
 * that fits on no node blocks nothing, in particular not the work that frees space. The job persists no state: the next
 * leader finds the same work in the catalog.
 */
import type { Clock } from "../../base/clock.ts";
import type { Reassignment, ReplicaMove } from "../../catalog/commands/command-types.ts";
import type { CatalogTotals, FileRecord, Holder, MemberRecord } from "../../catalog/model/types.ts";
import { isAvailable, placementMembers } from "../../catalog/placement/members.ts";
import { domainsOf } from "../../catalog/placement/spread.ts";
import { allFilesRange, keyAfter } from "../../catalog/tables/keys.ts";
import { fileOfRow, type Row, readCluster } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import { type DiskFill, type DiskFillOptions, diskFills } from "./disk-fills.ts";
import { InFlightMoves } from "./in-flight-moves.ts";
import { moveInFlight, planMove, planReassignment, type Urgency, urgencies, urgencyOf } from "./placement-planner.ts";

export interface PlacementScannerOptions extends DiskFillOptions {
  readonly cluster: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: Clock;
}

/**
 * The pause after a pass, as a multiple of its working time: after a pass that proposed changes, and after one that did
 * not.
 */
const pauseFactorAfterWork = 4;
const pauseFactorWhenIdle = 20;
const minPauseMs = 1000;
/** The pause after a rebalancing pass that found nothing to move. */
const rebalancePauseMs = 10_000;
/**
 * A pass that found nothing to move is not repeated within this time, unless the catalog or the candidate nodes change.
 */
const noOpPauseMs = 600_000;
/**
 * Files in one command. Each file costs every node a few reads and writes, and a node applies a command without
 * interruption, so this is the size of a batch of deposits. Each command also takes a round trip and a sync, and its
 * files are then pulled and reported together.
 */
const reassignBatchSize = 256;
/** Disk usage is estimated again after each command. */
const separateBatchSize = 64;
/** Small, because rebalancing is not urgent and disk usage is estimated again after each command. */
const moveBatchSize = 16;
/** Most rows are skipped, at a few microseconds each. */
const pageRows = 256;
/** Enough to fill a command if a fourth of the files have a replica on the node that is gone. */
const reassignPageRows = 4 * reassignBatchSize;
/** Rebalancing starts when the disks' used ratios differ by more than the first gap, and stops at the second. */
const rebalanceStartGap = 0.1;
const rebalanceStopGap = 0.05;

interface Pass {
  /** The key at which the pass resumes, or undefined if it has not started. */
  from: Uint8Array | undefined;
  changed: boolean;
  workMs: number;
  dueMs: number;
  /** Fingerprints of the members at the start of this pass and of the last completed pass. */
  members: string;
  previousMembers: string;
  /** The number of unplaced or surplus replicas at the same two moments. */
  misplaced: number;
  previousMisplaced: number;
}

/** The state at the start of a rebalancing (`quiet`) pass. */
interface RebalancePass {
  readonly totals: CatalogTotals;
  readonly candidates: string;
  readonly atMs: number;
  hasEnded: boolean;
}

interface PageResult {
  /** The first key of the next page, or undefined after the last page. */
  readonly next: Uint8Array | undefined;
  /** Whether anything was proposed. */
  readonly changed: boolean;
  /** Whether the pass cannot continue until some moves have finished. */
  readonly isBlocked?: boolean;
}

export class PlacementScanner {
  readonly #options: PlacementScannerOptions;
  readonly #moves: InFlightMoves;
  readonly #passes = newPasses();
  #isRebalancing = false;
  /** The latest rebalancing pass, as long as it has found nothing to move. */
  #noOpPass: RebalancePass | undefined;
  /**
   * The disks at the start of the latest `colocated` pass. The pass is due when they have changed, or when a colocated
   * file was seen since, which clears this field.
   */
  #separatedOver: string | undefined;

  constructor(options: PlacementScannerOptions) {
    this.#options = options;
    this.#moves = new InFlightMoves(options);
  }

  /** Whether a pass is in progress. */
  get isScanning(): boolean {
    return urgencies.some((urgency) => this.#passes[urgency].from !== undefined);
  }

  /**
   * Processes one page of the most urgent pass that is due. Returns true if more urgent work may remain.
   * @throws {DepositoError} from `propose` or the catalog; the next step retries the page.
   */
  async step(): Promise<boolean> {
    const { clock, cluster } = this.#options;
    const members = cluster.members().map(memberFingerprint).join();
    const startedMs = clock.monotonicMs();
    const urgency = urgencies.find((level) => this.#isDue(level, members, startedMs));
    if (urgency === undefined) return false;
    const pass = this.#passes[urgency];
    if (pass.from === undefined) Object.assign(pass, { members, misplaced: this.#countMisplaced() });
    const { next, changed, isBlocked = false } = await this.#processPage(urgency, pass.from);
    const nowMs = clock.monotonicMs();
    pass.from = next;
    pass.changed ||= changed;
    pass.workMs += nowMs - startedMs;
    if (next === undefined)
      this.#passes[urgency] = nextPass(pass, nowMs, urgency === "quiet" ? rebalancePauseMs : minPauseMs);
    return urgency !== "quiet" && !isBlocked;
  }

  #processPage(urgency: Urgency, from: Uint8Array | undefined): Promise<PageResult> {
    if (urgency === "quiet") return this.#rebalancePage(from);
    return urgency === "colocated" ? this.#separatePage(from) : this.#reassignPage(urgency, from);
  }

  /** A change of members skips the pause, since a new node may take replicas that no node could take before. */
  #isDue(urgency: Urgency, members: string, nowMs: number): boolean {
    const pass = this.#passes[urgency];
    if (pass.from !== undefined) return true;
    const isChanged = pass.previousMembers !== members;
    // A node may have gone away and returned between two polls, and a file may have changed in that time.
    const hasChanges = isChanged || pass.previousMisplaced !== this.#countMisplaced();
    if (this.#mayHaveWork(urgency, hasChanges)) return isChanged || pass.dueMs <= nowMs;
    pass.previousMembers = members;
    pass.previousMisplaced = this.#countMisplaced();
    return false;
  }

  #countMisplaced(): number {
    const { unplaced, surplus } = this.#options.cluster.totals();
    return unplaced + surplus;
  }

  /** Uses the catalog's totals to avoid a scan that cannot find anything. */
  #mayHaveWork(urgency: Urgency, hasChanges: boolean): boolean {
    const { cluster } = this.#options;
    const { nodes, unplaced, surplus, missing } = cluster.totals();
    const members = cluster.members();
    const hasReplicasOn = (subset: readonly MemberRecord[]) =>
      subset.some(({ id }) => {
        const rows = nodes.get(id);
        return rows !== undefined && rows.present + rows.missing > 0;
      });
    switch (urgency) {
      case "last":
      case "lacking":
        return hasReplicasOn(members.filter((member) => !isAvailable(member))) || (hasChanges && unplaced > 0);
      case "parting": {
        const eligible = placementMembers(members);
        const hasMisplaced = unplaced + surplus + missing > 0;
        return hasReplicasOn(members.filter((member) => !eligible.includes(member))) || (hasChanges && hasMisplaced);
      }
      case "colocated": {
        const disks = this.#disks();
        if (maySeparate(disks)) return this.#separatedOver !== disksFingerprint(disks);
        // While the other machines are down, new files get all their replicas on this one.
        this.#separatedOver = undefined;
        return false;
      }
      case "quiet":
        return true;
    }
  }

  /** Reassigns the files of at least this urgency in the page that starts at `from`. */
  async #reassignPage(urgency: Urgency, from: Uint8Array | undefined): Promise<PageResult> {
    const { cluster: replicated } = this.#options;
    const { rows, next } = await this.#readPage(from, reassignPageRows);
    const membership = readCluster(replicated.catalog);
    const capacity = { ...this.#options, totals: replicated.totals() };
    const files: Reassignment[] = [];
    let examined = 0;
    for (const row of rows) {
      const file = fileOfRow(row);
      const isUrgentEnough = urgencies.indexOf(urgencyOf(file, membership.members)) <= urgencies.indexOf(urgency);
      if (!isUrgentEnough || this.#isMoving(file, membership.members)) continue;
      const reassignment = planReassignment(file, membership, capacity);
      if (reassignment !== undefined) files.push(reassignment);
      // Ranking nodes for a file costs more than reading it, so limit the files ranked in one step.
      examined += 1;
      if (examined < reassignBatchSize) continue;
      return { next: keyAfter(row.key), changed: await this.#reassign(files) };
    }
    return { next, changed: await this.#reassign(files) };
  }

  /**
   * Whether the file only waits for a replica move. Also tracks the move, which a previous leader may have started.
   */
  #isMoving(file: FileRecord, members: readonly MemberRecord[]): boolean {
    const move = moveInFlight(file);
    const eligible = placementMembers(members);
    const isEligible = ({ node }: Holder) => eligible.some(({ id }) => id === node);
    if (move === undefined || !file.holders.every(isEligible)) return false;
    this.#moves.add(move, file.blob.sizeBytes);
    return true;
  }

  /** Moves replicas that share a machine to a machine that has none, in the page that starts at `from`. */
  async #separatePage(from: Uint8Array | undefined): Promise<PageResult> {
    const { cluster } = this.#options;
    await this.#reassign(this.#moves.prune());
    const start = from ?? allFilesRange(undefined).from;
    if (this.#moves.freeSlots().repair < pageRows) return { next: start, changed: false, isBlocked: true };
    const { rows, next } = await this.#readPage(start);
    let disks = this.#disks();
    if (from === undefined) this.#separatedOver = disksFingerprint(disks);
    let files: ReplicaMove[] = [];
    let changed = false;
    for (const row of rows) {
      const file = fileOfRow(row);
      if (urgencyOf(file, cluster.members()) !== "quiet") continue;
      const planned = planMove(file, disks, Number.POSITIVE_INFINITY);
      if (planned?.purpose !== "repair") continue;
      changed = true;
      this.#separatedOver = undefined;
      this.#moves.add(planned.move, file.blob.sizeBytes);
      files.push(planned.move);
      if (files.length < separateBatchSize) continue;
      await this.#move(files);
      [files, disks] = [[], this.#disks()];
    }
    await this.#move(files);
    return { next, changed };
  }

  #disks(): readonly DiskFill[] {
    return diskFills(this.#options, (node) => this.#moves.netBytesTo(node));
  }

  /** Moves replicas of the fully replicated files in the page that starts at `from` to better nodes. */
  async #rebalancePage(from: Uint8Array | undefined): Promise<PageResult> {
    const { cluster } = this.#options;
    await this.#reassign(this.#moves.prune());
    const disks = this.#disks();
    const minFillGap = this.#minFillGap(disks);
    const freeSlots = this.#moves.freeSlots();
    const maySpread = maySeparate(disks) || disks.some(({ zone }) => zone !== disks[0]?.zone);
    if (!maySpread && minFillGap === undefined) return { next: undefined, changed: false };
    if (minFillGap !== undefined) this.#noOpPass = undefined;
    else if (from === undefined && this.#repeatsNoOpPass(disks)) return { next: undefined, changed: false };
    // No free slots: keep the cursor in place until some moves have finished.
    if ((maySpread ? freeSlots.spread : freeSlots.balance) === 0)
      return { next: from ?? allFilesRange(undefined).from, changed: false };
    const { rows, next } = await this.#readPage(from);
    const files: ReplicaMove[] = [];
    for (const row of rows) {
      const file = fileOfRow(row);
      if (urgencyOf(file, cluster.members()) !== "quiet") continue;
      const planned = planMove(file, disks, minFillGap ?? Number.POSITIVE_INFINITY);
      if (planned === undefined) continue;
      this.#noOpPass = undefined;
      if (planned.purpose === "repair") {
        // There may be many more such files, and the `colocated` pass is faster.
        this.#separatedOver = undefined;
        continue;
      }
      // Resume at this file when a slot is free. If skipped, it would have to wait for the next pass.
      if (files.length >= freeSlots[planned.purpose]) return { next: row.key, changed: await this.#move(files) };
      this.#moves.add(planned.move, file.blob.sizeBytes);
      files.push(planned.move);
      if (files.length === moveBatchSize) return { next: keyAfter(row.key), changed: await this.#move(files) };
    }
    if (next === undefined && this.#noOpPass !== undefined) this.#noOpPass.hasEnded = true;
    return { next, changed: await this.#move(files) };
  }

  /**
   * Whether a new pass would see the same state as the last fruitless one. If not, records the new pass's starting
   * state.
   */
  #repeatsNoOpPass(disks: readonly DiskFill[]): boolean {
    const { cluster, clock } = this.#options;
    const candidates = disksFingerprint(disks);
    const now = { totals: cluster.totals(), candidates, atMs: clock.monotonicMs(), hasEnded: false };
    const last = this.#noOpPass;
    // Comparing by identity works: every change to a file or a replica creates a new totals object.
    const isSame = last?.hasEnded === true && last.totals === now.totals && last.candidates === candidates;
    if (isSame && now.atMs - last.atMs < noOpPauseMs) return true;
    this.#noOpPass = now;
    return false;
  }

  /**
   * How much two disks' used ratios must differ to justify a move. Undefined if the disks are balanced or one is
   * unknown.
   */
  #minFillGap(disks: readonly DiskFill[]): number | undefined {
    if (disks.length < placementMembers(this.#options.cluster.members()).length) return undefined;
    const shares = disks.map((disk) => disk.usedRatio(0));
    this.#isRebalancing =
      Math.max(...shares) - Math.min(...shares) > (this.#isRebalancing ? rebalanceStopGap : rebalanceStartGap);
    return this.#isRebalancing ? rebalanceStopGap : undefined;
  }

  async #readPage(
    from: Uint8Array | undefined,
    limit = pageRows,
  ): Promise<{ readonly rows: readonly Row[]; readonly next: PageResult["next"] }> {
    const range = allFilesRange(undefined);
    const rows = await this.#options.cluster.catalog.range({ ...range, from: from ?? range.from, limit });
    const last = rows.length < limit ? undefined : rows.at(-1);
    return { rows, next: last && keyAfter(last.key) };
  }

  async #reassign(files: readonly Reassignment[]): Promise<boolean> {
    if (files.length > 0) await this.#options.cluster.propose({ type: "reassign-replicas", files });
    return files.length > 0;
  }

  async #move(files: readonly ReplicaMove[]): Promise<boolean> {
    if (files.length > 0) await this.#options.cluster.propose({ type: "move-replicas", files });
    return files.length > 0;
  }
}

function newPasses(): Record<Urgency, Pass> {
  const pass = (): Pass => ({ ...notStarted, dueMs: 0, previousMembers: "", previousMisplaced: 0 });
  return { last: pass(), lacking: pass(), parting: pass(), colocated: pass(), quiet: pass() };
}

const notStarted = { from: undefined, changed: false, workMs: 0, members: "", misplaced: 0 } as const;

function nextPass({ members, misplaced, changed, workMs }: Pass, nowMs: number, idlePauseMs: number): Pass {
  const pauseMs = changed
    ? Math.max(minPauseMs, workMs * pauseFactorAfterWork)
    : Math.max(idlePauseMs, workMs * pauseFactorWhenIdle);
  return { ...notStarted, previousMembers: members, previousMisplaced: misplaced, dueMs: nowMs + pauseMs };
}

function memberFingerprint(member: MemberRecord): string {
  const { id, membershipEpoch, state, away } = member;
  const { zone, machine } = domainsOf(member);
  return `${id} ${membershipEpoch} ${state} ${away} ${zone} ${machine}`;
}

/** Whether some machine has several disks, and another machine accepts replicas. */
function maySeparate(disks: readonly DiskFill[]): boolean {
  const shared = disks.filter((disk) => disks.some((other) => other !== disk && other.machine === disk.machine));
  return disks.some((to) => to.accepts(0) && shared.some(({ machine }) => machine !== to.machine));
}

function disksFingerprint(disks: readonly DiskFill[]): string {
  return disks.map((disk) => `${disk.node} ${disk.zone} ${disk.machine} ${disk.accepts(0)}`).join();
}
