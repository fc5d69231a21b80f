/**
 * Ends former versions: those whose time is over by the present rule of their folder, and before it the oldest ones where room is
 * short, on a disk or in the quota of their client.
 *
 *   the clients that have any ──► the oldest of each, as far as there may be one to end ──► remove
 *
 * So a round reads what it ends, and a row for each client besides. It is an ordinary removal of a hidden name, and nothing has to be
 * remembered.
 */
import type { ClientId, NodeId } from "../../base/ids.ts";
import { keptFor } from "../../catalog/history/entries.ts";
import { endingRange, endingsAfter, keyAfter, parseEndingKey, rulesKey } from "../../catalog/keys.ts";
import { isLocked, lockedUntil } from "../../catalog/locks.ts";
import { nameBefore } from "../../catalog/names.ts";
import { sameValue } from "../../catalog/overlay.ts";
import { type FolderRules, readRules, rulesFor } from "../../catalog/rules.ts";
import { type Row, readClient, readFileOf } from "../../catalog/tables.ts";
import type { ClientRecord, FileCommand, FileRecord, Holder, WallMs } from "../../catalog/types.ts";
import type { AgeClock } from "../../consensus/agreed-time.ts";
import type { Replication } from "../../consensus/types.ts";
import { lackingRoom } from "../disk/room.ts";
import { proposeTogether } from "../together.ts";
import type { FillsOptions } from "./disk-fills.ts";
import { SteppedRounds } from "./stepped-rounds.ts";

export interface FormerEndsOptions extends FillsOptions {
  readonly group: Pick<Replication, "catalog" | "members" | "propose" | "totals">;
  readonly clock: AgeClock;
}

const rowsAtOnce = 64;
const restMs = 10_000;
/** Where disks are short, a round gives up what ended in this part of the time that versions go back: the oldest of all clients. */
const shareAtOnce = 1 / 16;
/** Which of a client's versions are over next is looked at again after so long at the latest. */
const longestMs = 3_600_000;

/** What a round is to end besides what is over. */
interface Shortage {
  /** The bytes that each full disk lacks. */
  readonly bytes: Map<NodeId, number>;
  /** Only what ended before. */
  readonly beforeMs: WallMs;
}

/** What was left of a client's versions. */
interface Look {
  readonly rules: Uint8Array | undefined;
  /** Until when nothing is over by these rules. */
  readonly untilMs: WallMs;
  /** As `#oldestMs`. */
  readonly oldestMs: WallMs;
  /** What the client has above its quota all the same: it is locked. */
  readonly excessBytes: number;
}

export class FormerEnds {
  readonly #options: FormerEndsOptions;
  readonly #rounds: SteppedRounds;
  /** When the oldest one ended that the last round has left, but for locked ones. */
  #oldestMs: WallMs = Number.POSITIVE_INFINITY;
  readonly #looked = new Map<ClientId, Look>();

  constructor(options: FormerEndsOptions) {
    this.#options = options;
    this.#rounds = new SteppedRounds(options.clock, restMs, () => this.#round());
  }

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#rounds.reset();
    this.#oldestMs = Number.POSITIVE_INFINITY;
    this.#looked.clear();
  }

  /** A part of a round. True: there is more. @throws {DepositoError} what `propose` and the catalog throw; the round begins anew then */
  step(): Promise<boolean> {
    return this.#rounds.step();
  }

  async *#round(): AsyncGenerator<void, void> {
    const { catalog } = this.#options.group;
    const shortage = this.#shortage();
    this.#oldestMs = Number.POSITIVE_INFINITY;
    for (let clientId: ClientId | undefined; ; ) {
      const [first] = await catalog.range({ ...endingsAfter(clientId), limit: 1 });
      if (first === undefined) return;
      const { endedAt, ...oldest } = parseEndingKey(first.key);
      ({ clientId } = oldest);
      if (this.#mayEnd(clientId, endedAt, shortage)) yield* this.#endOf(clientId, shortage);
      this.#oldestMs = Math.min(this.#oldestMs, this.#looked.get(clientId)?.oldestMs ?? endedAt);
      yield;
    }
  }

  /** What full disks lack; nothing while they are still deleting. */
  #shortage(): Shortage {
    const { group, heard, limits, clock } = this.#options;
    const { nodes } = group.totals();
    const bytes = new Map<NodeId, number>();
    for (const { id } of group.members()) {
      const status = heard(id)?.status;
      if (status === undefined || (nodes.get(id)?.doomed ?? 0) > 0) continue;
      const lackingBytes = lackingRoom({ freeBytes: status.freeBytes, usedBytes: status.bytes }, limits);
      if (lackingBytes > 0) bytes.set(id, lackingBytes);
    }
    const nowMs = clock.wallMs();
    const beforeMs = bytes.size === 0 ? 0 : this.#oldestMs + (nowMs - this.#oldestMs) * shareAtOnce;
    return { bytes, beforeMs: Number.isFinite(beforeMs) ? beforeMs : 0 };
  }

  #mayEnd(clientId: ClientId, endedAt: WallMs, { beforeMs }: Shortage): boolean {
    const { group, clock } = this.#options;
    const looked = this.#looked.get(clientId);
    const isQuiet =
      looked !== undefined &&
      clock.wallMs() < looked.untilMs &&
      sameValue(looked.rules, group.catalog.get(rulesKey(clientId)));
    if (!isQuiet || Math.max(endedAt, looked.oldestMs) <= beforeMs) return true;
    return excessOf(readClient(group.catalog, clientId)) > looked.excessBytes;
  }

  /**
   * Goes through a client's versions from the oldest on, up to the first behind which none is to end. Where its rules are changed
   * meanwhile, the next round goes by the new ones.
   */
  async *#endOf(clientId: ClientId, shortage: Shortage): AsyncGenerator<void, void> {
    const { group, clock } = this.#options;
    const { catalog } = group;
    const nowMs = clock.wallMs();
    const client = readClient(catalog, clientId);
    const rules = catalog.get(rulesKey(clientId));
    const view: Versions = { rules: readRules(catalog, client), excessBytes: excessOf(client), shortage, nowMs };
    const leastMs = Math.min(...keepsOf(view.rules));
    let untilMs = nowMs + longestMs;
    let oldestMs = nowMs;
    const range = endingRange(clientId);
    for (let from: Uint8Array | undefined = range.from; from !== undefined; ) {
      const rows: readonly Row[] = await catalog.range({ ...range, from, limit: rowsAtOnce });
      if (!sameValue(catalog.get(rulesKey(clientId)), rules)) return;
      const last = rows.length < rowsAtOnce ? undefined : rows.at(-1);
      from = last && keyAfter(last.key);
      const going: FileRecord[] = [];
      for (const { key } of rows) {
        const { endedAt, blobId } = parseEndingKey(key);
        const record = readFileOf(catalog, blobId);
        const overMs = record === undefined ? nowMs : endOf(view, record, endedAt);
        if (record !== undefined && overMs <= nowMs) going.push(record);
        if (overMs <= nowMs) continue;
        untilMs = Math.min(untilMs, overMs);
        if (record !== undefined && !isLocked(record, nowMs)) oldestMs = Math.min(oldestMs, endedAt);
        if (leastMs === 0 || endedAt + leastMs <= nowMs || endedAt <= shortage.beforeMs || view.excessBytes > 0)
          continue;
        from = undefined;
        break;
      }
      await proposeTogether(
        group,
        going.map((record) => removal(record, nowMs)),
      );
      yield;
    }
    this.#looked.set(clientId, { rules, untilMs, oldestMs, excessBytes: Math.max(0, view.excessBytes) });
  }
}

/** The versions of one client while they are gone through. */
interface Versions {
  readonly rules: readonly FolderRules[];
  /** What the client has above its quota. */
  excessBytes: number;
  readonly shortage: Shortage;
  readonly nowMs: WallMs;
}

/** When a version is over; now, where it makes room. */
function endOf(view: Versions, record: FileRecord, endedAt: WallMs): WallMs {
  const { shortage, nowMs, rules } = view;
  const { name, blob, holders } = record;
  if (isLocked(record, nowMs)) return lockedUntil(record);
  const keptMs = keptFor(rulesFor(rules, nameBefore(name) ?? name), record);
  const isLacking = ({ node }: Holder) => (shortage.bytes.get(node) ?? 0) > 0;
  const makesRoom = view.excessBytes > 0 || (endedAt <= shortage.beforeMs && holders.some(isLacking));
  // What no rule keeps goes now, also where the clock was ahead by which it ended.
  const overMs = makesRoom || keptMs === 0 ? nowMs : endedAt + keptMs;
  if (overMs > nowMs) return overMs;
  view.excessBytes -= blob.sizeBytes;
  for (const { node } of holders) shortage.bytes.set(node, (shortage.bytes.get(node) ?? 0) - blob.sizeBytes);
  return overMs;
}

/** For how long versions are kept, somewhere. */
function keepsOf(rules: readonly FolderRules[]): readonly number[] {
  const keeps = rules.flatMap(({ keepFormerMs }) => keepFormerMs ?? []);
  return rulesFor(rules, "").keepFormerMs === undefined ? [...keeps, 0] : keeps;
}

/** The bytes that a client has above its quota. */
function excessOf(client: ClientRecord | undefined): number {
  const { quotaBytes = Number.POSITIVE_INFINITY, bytes = 0, former } = client ?? {};
  return bytes + (former?.bytes ?? 0) - quotaBytes;
}

function removal({ clientId, name }: FileRecord, at: WallMs): FileCommand {
  return { type: "remove", clientId, name, preconditions: { ifMatch: undefined, ifNoneMatch: undefined }, at };
}
