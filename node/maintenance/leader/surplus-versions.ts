/**
 * Removes the versions that expire because their name has enough newer ones. `VersionExpiry` visits entries by age, and
 * cannot count them. This walks each history once, from its newest entry.
 */
import type { ClientId } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { isLocked } from "../../catalog/model/locks.ts";
import type { DeleteMarker, VersionEnd, WallMs } from "../../catalog/model/types.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { FolderRules } from "../../catalog/tables/rules.ts";
import { expiresAt, periodOf } from "../../catalog/versions/expiry.ts";
import { isListedByS3, NewerEntries, noncurrentEntries } from "../../catalog/versions/newer-entries.ts";
import type { Replication } from "../../consensus/types.ts";
import { proposeBatch, proposeInBatches } from "../propose-batch.ts";

type ClusterView = Pick<Replication, "catalog" | "propose">;

interface SurplusScan {
  readonly clientId: ClientId;
  readonly folder: string;
  /** The rules in and above the folder. */
  readonly rules: readonly FolderRules[];
  readonly nowMs: WallMs;
}

const entriesPerStep = 64;

export async function* expireSurplusVersions(cluster: ClusterView, scan: SurplusScan): AsyncGenerator<void, void> {
  const { clientId, folder, rules, nowMs } = scan;
  const newer = new NewerEntries(cluster.catalog, clientId, rules);
  const removals = new Removals(cluster, nowMs);
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  let [name, visited] = ["", 0];
  for await (const entry of noncurrentEntries((range) => rangePages(cluster, range), clientId, folder)) {
    if (entry.name !== name) removals.endName();
    ({ name } = entry);
    if (++visited % entriesPerStep === 0) yield* removals.propose();
    if (!isListedByS3(entry)) continue;
    const { refs, count } = newer.of(entry);
    const [noncurrent, endedAt] =
      entry.type === "marker" ? [entry, entry.at] : [entry.record, (entry.record.ended as VersionEnd).at];
    const isDue = expiresAt(endedAt, periodOf(cluster.catalog, noncurrent, count)) <= nowMs;
    if (entry.type === "version" && isDue && !isLocked(entry.record, nowMs)) {
      const stored = entry.record.name;
      removals.addVersion({
        type: "remove",
        clientId,
        name: stored,
        preconditions,
        at: nowMs,
        isExpiry: true,
        newer: refs,
      });
      continue;
    }
    newer.keep(entry);
    if (entry.type === "marker" && isDue) removals.addMarker(entry);
    else removals.keepMarkers();
  }
  removals.endName();
  yield* removals.propose();
}

/** Batches the removals. A marker goes only after all older entries of its name, or a deleted object could return. */
class Removals {
  readonly #cluster: ClusterView;
  readonly #nowMs: WallMs;
  readonly #versions: FileCommand[] = [];
  /** The due markers of the present name that no entry which stays has followed so far, the newest first. */
  #waiting: DeleteMarker[] = [];
  /** Those of finished names, the oldest first. */
  #ready: DeleteMarker[] = [];

  constructor(cluster: ClusterView, nowMs: WallMs) {
    this.#cluster = cluster;
    this.#nowMs = nowMs;
  }

  addVersion(removal: FileCommand): void {
    this.#versions.push(removal);
  }

  addMarker(marker: DeleteMarker): void {
    this.#waiting.push(marker);
  }

  keepMarkers(): void {
    this.#waiting = [];
  }

  endName(): void {
    this.#ready = this.#ready.concat(this.#waiting.splice(0).reverse());
  }

  async *propose(): AsyncGenerator<void, void> {
    const outcomes = await proposeBatch(this.#cluster, this.#versions.splice(0));
    // A version that was refused may lie below any of the markers. The next scan finds the others again.
    if (outcomes.some(({ type }) => type === "refused")) [this.#waiting, this.#ready] = [[], []];
    yield;
    const markers = this.#ready.splice(0).map(({ clientId, name, type, position }): FileCommand => {
      return { type: "remove-entry", clientId, name, entry: { type, position }, at: this.#nowMs };
    });
    yield* proposeInBatches(this.#cluster, markers);
  }
}
