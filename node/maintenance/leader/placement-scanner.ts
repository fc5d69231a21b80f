/**
 * Goes over all files, and asks of each whether other holders would be better (`placement-planner.ts`). Each urgency has a
 * round of its own, so that the most urgent files come first, and goes on where it stood:
 *
 *   last ─► lacking ─► parting      a page of the first round that is due, for half of the time
 *                  └─► quiet        a page for each look, when none of them is due
 *
 * An urgent round comes again and again while there is a cause; the longer it took, and the less there was to do, the
 * later. So a file that no node has room for holds up nothing, least of all what makes room. Nothing has to be
 * remembered: the next leader finds the same in the catalog.
 */
import type { Clock } from "../../base/clock.ts";
import type { Reassignment, ReplicaMove } from "../../catalog/commands/command-types.ts";
import type { CatalogTotals, FileRecord, Holder, MemberRecord } from "../../catalog/model/types.ts";
import { isAvailable, placementMembers } from "../../catalog/placement/members.ts";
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

/** So many times as long as a round took until the next, when it found something, and when it did not. */
const pauseFactorAfterWork = 4;
const pauseFactorWhenIdle = 20;
const minPauseMs = 1000;
/** While all files are whole and in good places. */
const rebalancePauseMs = 10_000;
/** A round that found nothing to move is not repeated within this time, unless the catalog or the nodes with room change. */
const noOpPauseMs = 600_000;
/**
 * Files in one command. Each costs every node some reads and writes, and it does nothing else before all are done; but a command
 * takes a round trip, which on a slow link is longer than all of that.
 */
const reassignBatchSize = 64;
/** Whole files can wait, and how full the disks are is seen again after each command. */
const moveBatchSize = 16;
/** Most of them are passed over, and cost some microseconds each. */
const pageRows = 256;
/** Disks are evened out from the first difference on, until there is only the second. */
const rebalanceStartGap = 0.1;
const rebalanceStopGap = 0.05;

interface Pass {
  /** Where it goes on; undefined: it has not begun. */
  from: Uint8Array | undefined;
  changed: boolean;
  workMs: number;
  dueMs: number;
  /** The members when it began, and when the last one began that has ended. */
  members: string;
  previousMembers: string;
  /** Likewise, how many replicas had no node, or were too many. */
  misplaced: number;
  previousMisplaced: number;
}

/** What a quiet round began with. */
interface RebalancePass {
  readonly totals: CatalogTotals;
  readonly candidates: string;
  readonly atMs: number;
  hasEnded: boolean;
}

/** What came of a page. */
interface PageResult {
  /** Where the next one begins; undefined: this was the last. */
  readonly next: Uint8Array | undefined;
  /** Whether anything was proposed. */
  readonly changed: boolean;
}

export class PlacementScanner {
  readonly #options: PlacementScannerOptions;
  readonly #moves: InFlightMoves;
  #passes = newPasses();
  #isRebalancing = false;
  /** Undefined once it has found something. */
  #noOpPass: RebalancePass | undefined;

  constructor(options: PlacementScannerOptions) {
    this.#options = options;
    this.#moves = new InFlightMoves(options);
  }

  /** Whether a round has begun and not ended. */
  get isScanning(): boolean {
    return urgencies.some((urgency) => this.#passes[urgency].from !== undefined);
  }

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#passes = newPasses();
    this.#moves.clear();
    this.#isRebalancing = false;
    this.#noOpPass = undefined;
  }

  /**
   * One page of the most urgent round that is due. True: there may be more that is urgent.
   * @throws {DepositoError} what `propose` and the catalog throw; the page is read again then.
   */
  async step(): Promise<boolean> {
    const { clock, cluster } = this.#options;
    const members = cluster.members().map(memberFingerprint).join();
    const startedMs = clock.monotonicMs();
    const urgency = urgencies.find((level) => this.#isDue(level, members, startedMs));
    if (urgency === undefined) return false;
    const pass = this.#passes[urgency];
    if (pass.from === undefined) Object.assign(pass, { members, misplaced: this.#countMisplaced() });
    const page = urgency === "quiet" ? this.#rebalancePage(pass.from) : this.#reassignPage(urgency, pass.from);
    const { next, changed } = await page;
    const nowMs = clock.monotonicMs();
    pass.from = next;
    pass.changed ||= changed;
    pass.workMs += nowMs - startedMs;
    if (next === undefined)
      this.#passes[urgency] = nextPass(pass, nowMs, urgency === "quiet" ? rebalancePauseMs : minPauseMs);
    return urgency !== "quiet";
  }

  /** Since the last round ended, other nodes may have come to take what none could: that waits for no rest. */
  #isDue(urgency: Urgency, members: string, nowMs: number): boolean {
    const pass = this.#passes[urgency];
    if (pass.from !== undefined) return true;
    const isChanged = pass.previousMembers !== members;
    // A node may have gone away and come back between two looks, and a file have been changed meanwhile.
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

  /** The totals of the catalog tell where no file has to be looked at. */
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
      case "quiet":
        return true;
    }
  }

  /** Settles files that are at least so urgent, from the key `from` on. */
  async #reassignPage(urgency: Urgency, from: Uint8Array | undefined): Promise<PageResult> {
    const { cluster: replicated } = this.#options;
    const { rows, next } = await this.#readPage(from);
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
      // Each is ranked for anew, which takes longer than to read it.
      examined += 1;
      if (examined < reassignBatchSize) continue;
      return { next: keyAfter(row.key), changed: await this.#reassign(files) };
    }
    return { next, changed: await this.#reassign(files) };
  }

  /** Whether it only waits for a replica that goes from one node to another: a former leader may have begun that. */
  #isMoving(file: FileRecord, members: readonly MemberRecord[]): boolean {
    const move = moveInFlight(file);
    const eligible = placementMembers(members);
    const isEligible = ({ node }: Holder) => eligible.some(({ id }) => id === node);
    if (move === undefined || !file.holders.every(isEligible)) return false;
    this.#moves.add(move, file.blob.sizeBytes);
    return true;
  }

  /** Moves replicas of whole files to better places, from the key `from` on. */
  async #rebalancePage(from: Uint8Array | undefined): Promise<PageResult> {
    const { cluster } = this.#options;
    await this.#reassign(this.#moves.prune());
    const disks = diskFills(this.#options, (node) => this.#moves.netBytesTo(node));
    const minFillGap = this.#minFillGap(disks);
    const freeSlots = this.#moves.freeSlots();
    const hasSeveralZones = disks.some(({ zone }) => zone !== disks[0]?.zone);
    if (!hasSeveralZones && minFillGap === undefined) return { next: undefined, changed: false };
    if (minFillGap !== undefined) this.#noOpPass = undefined;
    else if (from === undefined && this.#repeatsNoOpPass(disks)) return { next: undefined, changed: false };
    // It stays where it is until some have ended.
    if ((hasSeveralZones ? freeSlots.zones : freeSlots.balance) === 0)
      return { next: from ?? allFilesRange(undefined).from, changed: false };
    const { rows, next } = await this.#readPage(from);
    const files: ReplicaMove[] = [];
    for (const row of rows) {
      const file = fileOfRow(row);
      if (urgencyOf(file, cluster.members()) !== "quiet") continue;
      const planned = planMove(file, disks, minFillGap ?? Number.POSITIVE_INFINITY);
      if (planned === undefined) continue;
      this.#noOpPass = undefined;
      // Passed over, it would wait for the next round, and not for one of the others.
      if (files.length >= (planned.improvesZoneSpread ? freeSlots.zones : freeSlots.balance))
        return { next: row.key, changed: await this.#move(files) };
      this.#moves.add(planned.move, file.blob.sizeBytes);
      files.push(planned.move);
      if (files.length === moveBatchSize) return { next: keyAfter(row.key), changed: await this.#move(files) };
    }
    if (next === undefined && this.#noOpPass !== undefined) this.#noOpPass.hasEnded = true;
    return { next, changed: await this.#move(files) };
  }

  /** Whether a round that begins now would see what the last one saw; otherwise notes what it begins with. */
  #repeatsNoOpPass(disks: readonly DiskFill[]): boolean {
    const { cluster, clock } = this.#options;
    const candidates = disks.map((disk) => `${disk.node} ${disk.zone} ${disk.accepts(0)}`).join();
    const now = { totals: cluster.totals(), candidates, atMs: clock.monotonicMs(), hasEnded: false };
    const last = this.#noOpPass;
    // Each change of a file or a replica makes new totals.
    const isSame = last?.hasEnded === true && last.totals === now.totals && last.candidates === candidates;
    if (isSame && now.atMs - last.atMs < noOpPauseMs) return true;
    this.#noOpPass = now;
    return false;
  }

  /** By how much two disks must differ for a replica to move; undefined while all are alike enough, or one is not known. */
  #minFillGap(disks: readonly DiskFill[]): number | undefined {
    if (disks.length < placementMembers(this.#options.cluster.members()).length) return undefined;
    const shares = disks.map((disk) => disk.usedRatio(0));
    this.#isRebalancing =
      Math.max(...shares) - Math.min(...shares) > (this.#isRebalancing ? rebalanceStopGap : rebalanceStartGap);
    return this.#isRebalancing ? rebalanceStopGap : undefined;
  }

  async #readPage(
    from: Uint8Array | undefined,
  ): Promise<{ readonly rows: readonly Row[]; readonly next: PageResult["next"] }> {
    const range = allFilesRange(undefined);
    const rows = await this.#options.cluster.catalog.range({ ...range, from: from ?? range.from, limit: pageRows });
    const last = rows.length < pageRows ? undefined : rows.at(-1);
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
  return { last: pass(), lacking: pass(), parting: pass(), quiet: pass() };
}

const notStarted = { from: undefined, changed: false, workMs: 0, members: "", misplaced: 0 } as const;

function nextPass({ members, misplaced, changed, workMs }: Pass, nowMs: number, idlePauseMs: number): Pass {
  const pauseMs = changed
    ? Math.max(minPauseMs, workMs * pauseFactorAfterWork)
    : Math.max(idlePauseMs, workMs * pauseFactorWhenIdle);
  return { ...notStarted, previousMembers: members, previousMisplaced: misplaced, dueMs: nowMs + pauseMs };
}

function memberFingerprint({ id, life, state, away }: MemberRecord): string {
  return `${id} ${life} ${state} ${away}`;
}
