/**
 * Goes over all files, and asks of each whether other holders would be better (`better-holders.ts`). Each urgency has a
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
import { everyFile, keyAfter } from "../../catalog/keys.ts";
import { isThere, placementMembers } from "../../catalog/members.ts";
import { fileOfRow, type Row, readGroup } from "../../catalog/tables.ts";
import type {
  CatalogTotals,
  FileRecord,
  Holder,
  MemberRecord,
  Reassignment,
  ReplicaMove,
} from "../../catalog/types.ts";
import type { Replication } from "../../consensus/types.ts";
import { betterMove, moveUnderWay, settledAnew, type Urgency, urgencies, urgencyOf } from "./better-holders.ts";
import { type DiskFill, diskFills, type FillsOptions } from "./disk-fills.ts";
import { MovesUnderWay } from "./moves-under-way.ts";

export interface FileWalkOptions extends FillsOptions {
  readonly group: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: Clock;
}

/** So many times as long as a round took until the next, when it found something, and when it did not. */
const restAfterWork = 4;
const restAfterNone = 20;
const leastRestMs = 1000;
/** While all files are whole and in good places. */
const quietRestMs = 10_000;
/** A round that found nothing to move is not repeated within this time, unless the catalog or the nodes with room change. */
const fruitlessRestMs = 600_000;
/**
 * Files in one command. Each costs every node some reads and writes, and it does nothing else before all are done; but a command
 * takes a round trip, which on a slow link is longer than all of that.
 */
const settledAtOnce = 64;
/** Whole files can wait, and how full the disks are is seen again after each command. */
const movedAtOnce = 16;
/** Most of them are passed over, and cost some microseconds each. */
const rowsAtOnce = 256;
/** Disks are evened out from the first difference on, until there is only the second. */
const beginsAt = 0.1;
const endsAt = 0.05;

interface Round {
  /** Where it goes on; undefined: it has not begun. */
  from: Uint8Array | undefined;
  changed: boolean;
  workMs: number;
  dueMs: number;
  /** The members when it began, and when the last one began that has ended. */
  members: string;
  formerMembers: string;
  /** Likewise, how many replicas had no node, or were too many. */
  unsettled: number;
  formerUnsettled: number;
}

/** What a quiet round began with. */
interface QuietRound {
  readonly totals: CatalogTotals;
  readonly takers: string;
  readonly atMs: number;
  hasEnded: boolean;
}

/** What came of a page. */
interface Page {
  /** Where the next one begins; undefined: this was the last. */
  readonly next: Uint8Array | undefined;
  /** Whether anything was proposed. */
  readonly changed: boolean;
}

export class FileWalk {
  readonly #options: FileWalkOptions;
  readonly #moves: MovesUnderWay;
  #rounds = newRounds();
  #isEvening = false;
  /** Undefined once it has found something. */
  #fruitless: QuietRound | undefined;

  constructor(options: FileWalkOptions) {
    this.#options = options;
    this.#moves = new MovesUnderWay(options);
  }

  /** Whether a round has begun and not ended. */
  get isUnderWay(): boolean {
    return urgencies.some((urgency) => this.#rounds[urgency].from !== undefined);
  }

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#rounds = newRounds();
    this.#moves.clear();
    this.#isEvening = false;
    this.#fruitless = undefined;
  }

  /**
   * One page of the most urgent round that is due. True: there may be more that is urgent.
   * @throws {DepositoError} what `propose` and the catalog throw; the page is read again then.
   */
  async step(): Promise<boolean> {
    const { clock, group } = this.#options;
    const members = group.members().map(conditionOf).join();
    const beganMs = clock.monotonicMs();
    const urgency = urgencies.find((each) => this.#isDue(each, members, beganMs));
    if (urgency === undefined) return false;
    const round = this.#rounds[urgency];
    if (round.from === undefined) Object.assign(round, { members, unsettled: this.#unsettled() });
    const page = urgency === "quiet" ? this.#moveSome(round.from) : this.#settleSome(urgency, round.from);
    const { next, changed } = await page;
    const nowMs = clock.monotonicMs();
    round.from = next;
    round.changed ||= changed;
    round.workMs += nowMs - beganMs;
    if (next === undefined)
      this.#rounds[urgency] = ended(round, nowMs, urgency === "quiet" ? quietRestMs : leastRestMs);
    return urgency !== "quiet";
  }

  /** Since the last round ended, other nodes may have come to take what none could: that waits for no rest. */
  #isDue(urgency: Urgency, members: string, nowMs: number): boolean {
    const round = this.#rounds[urgency];
    if (round.from !== undefined) return true;
    const isChanged = round.formerMembers !== members;
    // A node may have gone away and come back between two looks, and a file have been changed meanwhile.
    const isNews = isChanged || round.formerUnsettled !== this.#unsettled();
    if (this.#hasCause(urgency, isNews)) return isChanged || round.dueMs <= nowMs;
    round.formerMembers = members;
    round.formerUnsettled = this.#unsettled();
    return false;
  }

  #unsettled(): number {
    const { unplaced, surplus } = this.#options.group.totals();
    return unplaced + surplus;
  }

  /** The totals of the catalog tell where no file has to be looked at. */
  #hasCause(urgency: Urgency, isNews: boolean): boolean {
    const { group } = this.#options;
    const { nodes, unplaced, surplus, missing } = group.totals();
    const members = group.members();
    const isOnSome = (some: readonly MemberRecord[]) =>
      some.some(({ id }) => {
        const rows = nodes.get(id);
        return rows !== undefined && rows.present + rows.missing > 0;
      });
    switch (urgency) {
      case "last":
      case "lacking":
        return isOnSome(members.filter((member) => !isThere(member))) || (isNews && unplaced > 0);
      case "parting": {
        const taking = placementMembers(members);
        const isUnsettled = unplaced + surplus + missing > 0;
        return isOnSome(members.filter((member) => !taking.includes(member))) || (isNews && isUnsettled);
      }
      case "quiet":
        return true;
    }
  }

  /** Settles files that are at least so urgent, from the key `from` on. */
  async #settleSome(urgency: Urgency, from: Uint8Array | undefined): Promise<Page> {
    const { group: replicated } = this.#options;
    const { rows, next } = await this.#read(from);
    const group = readGroup(replicated.catalog);
    const known = { ...this.#options, totals: replicated.totals() };
    const files: Reassignment[] = [];
    let looked = 0;
    for (const row of rows) {
      const file = fileOfRow(row);
      const isMeant = urgencies.indexOf(urgencyOf(file, group.members)) <= urgencies.indexOf(urgency);
      if (!isMeant || this.#isMoving(file, group.members)) continue;
      const anew = settledAnew(file, group, known);
      if (anew !== undefined) files.push(anew);
      // Each is ranked for anew, which takes longer than to read it.
      looked += 1;
      if (looked < settledAtOnce) continue;
      return { next: keyAfter(row.key), changed: await this.#reassign(files) };
    }
    return { next, changed: await this.#reassign(files) };
  }

  /** Whether it only waits for a replica that goes from one node to another: a former leader may have begun that. */
  #isMoving(file: FileRecord, members: readonly MemberRecord[]): boolean {
    const move = moveUnderWay(file);
    const taking = placementMembers(members);
    const isTaking = ({ node }: Holder) => taking.some(({ id }) => id === node);
    if (move === undefined || !file.holders.every(isTaking)) return false;
    this.#moves.add(move, file.blob.sizeBytes);
    return true;
  }

  /** Moves replicas of whole files to better places, from the key `from` on. */
  async #moveSome(from: Uint8Array | undefined): Promise<Page> {
    const { group } = this.#options;
    await this.#reassign(this.#moves.settle());
    const disks = diskFills(this.#options, (node) => this.#moves.bytesTo(node));
    const apart = this.#apart(disks);
    const free = this.#moves.free();
    const areZones = disks.some(({ zone }) => zone !== disks[0]?.zone);
    if (!areZones && apart === undefined) return { next: undefined, changed: false };
    if (apart !== undefined) this.#fruitless = undefined;
    else if (from === undefined && this.#repeatsFruitlessRound(disks)) return { next: undefined, changed: false };
    // It stays where it is until some have ended.
    if ((areZones ? free.zones : free.evenness) === 0)
      return { next: from ?? everyFile(undefined).from, changed: false };
    const { rows, next } = await this.#read(from);
    const files: ReplicaMove[] = [];
    for (const row of rows) {
      const file = fileOfRow(row);
      if (urgencyOf(file, group.members()) !== "quiet") continue;
      const better = betterMove(file, disks, apart ?? Number.POSITIVE_INFINITY);
      if (better === undefined) continue;
      this.#fruitless = undefined;
      // Passed over, it would wait for the next round, and not for one of the others.
      if (files.length >= (better.isForZones ? free.zones : free.evenness))
        return { next: row.key, changed: await this.#move(files) };
      this.#moves.add(better.move, file.blob.sizeBytes);
      files.push(better.move);
      if (files.length === movedAtOnce) return { next: keyAfter(row.key), changed: await this.#move(files) };
    }
    if (next === undefined && this.#fruitless !== undefined) this.#fruitless.hasEnded = true;
    return { next, changed: await this.#move(files) };
  }

  /** Whether a round that begins now would see what the last one saw; otherwise notes what it begins with. */
  #repeatsFruitlessRound(disks: readonly DiskFill[]): boolean {
    const { group, clock } = this.#options;
    const takers = disks.map((disk) => `${disk.node} ${disk.zone} ${disk.takes(0)}`).join();
    const now = { totals: group.totals(), takers, atMs: clock.monotonicMs(), hasEnded: false };
    const last = this.#fruitless;
    // Each change of a file or a replica makes new totals.
    const isSame = last?.hasEnded === true && last.totals === now.totals && last.takers === takers;
    if (isSame && now.atMs - last.atMs < fruitlessRestMs) return true;
    this.#fruitless = now;
    return false;
  }

  /** By how much two disks must differ for a replica to move; undefined while all are alike enough, or one is not known. */
  #apart(disks: readonly DiskFill[]): number | undefined {
    if (disks.length < placementMembers(this.#options.group.members()).length) return undefined;
    const shares = disks.map((disk) => disk.share(0));
    this.#isEvening = Math.max(...shares) - Math.min(...shares) > (this.#isEvening ? endsAt : beginsAt);
    return this.#isEvening ? endsAt : undefined;
  }

  async #read(from: Uint8Array | undefined): Promise<{ readonly rows: readonly Row[]; readonly next: Page["next"] }> {
    const range = everyFile(undefined);
    const rows = await this.#options.group.catalog.range({ ...range, from: from ?? range.from, limit: rowsAtOnce });
    const last = rows.length < rowsAtOnce ? undefined : rows.at(-1);
    return { rows, next: last && keyAfter(last.key) };
  }

  async #reassign(files: readonly Reassignment[]): Promise<boolean> {
    if (files.length > 0) await this.#options.group.propose({ type: "reassign-replicas", files });
    return files.length > 0;
  }

  async #move(files: readonly ReplicaMove[]): Promise<boolean> {
    if (files.length > 0) await this.#options.group.propose({ type: "move-replicas", files });
    return files.length > 0;
  }
}

function newRounds(): Record<Urgency, Round> {
  const round = (): Round => ({ ...notBegun, dueMs: 0, formerMembers: "", formerUnsettled: 0 });
  return { last: round(), lacking: round(), parting: round(), quiet: round() };
}

const notBegun = { from: undefined, changed: false, workMs: 0, members: "", unsettled: 0 } as const;

function ended({ members, unsettled, changed, workMs }: Round, nowMs: number, restOfNoneMs: number): Round {
  const restMs = changed
    ? Math.max(leastRestMs, workMs * restAfterWork)
    : Math.max(restOfNoneMs, workMs * restAfterNone);
  return { ...notBegun, formerMembers: members, formerUnsettled: unsettled, dueMs: nowMs + restMs };
}

function conditionOf({ id, life, state, away }: MemberRecord): string {
  return `${id} ${life} ${state} ${away}`;
}
