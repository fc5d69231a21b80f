/**
 * What this node remembers of its backups to one remote, so that the next one costs only what has changed: the runs
 * since its base, the keys that were written since then, and the counts of the files.
 *
 * Seven runs of one tier are followed by one of the next tier, which replaces them:
 *
 *   base │ 1 │ 0 0 0 0 0 0 0      ──►      base │ 1 1
 */

import { runRow } from "../../backup/merge.ts";
import { DepositoError } from "../../base/errors.ts";
import type { Pacer } from "../../base/flow/pacer.ts";
import type { LogIndex } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogReader, CatalogView } from "../../catalog/model/types.ts";
import { readObject, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { lostKeyIds, readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { allRowsRange, keyText } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { AppliedRows } from "../../consensus/change-feed.ts";
import type { Replication } from "../../consensus/types.ts";
import { copiesOf, type Run } from "../../remote/backups/runs.ts";
import type { CatalogSnapshot } from "../../storage/types.ts";
import { ContentsCounter } from "./count-contents.ts";
import { fingerprintOf } from "./fingerprint.ts";

interface ChainRun extends Run {
  readonly tier: number;
  /** The last log entry in the snapshot from which it was written. */
  readonly lastIndex: LogIndex;
}

/** The place of the next run. It is the base if there are no `earlier` runs. */
export interface NextRun {
  readonly earlier: readonly ChainRun[];
  readonly tier: number;
}

const runsPerTier = 7;
/** About what a changed key adds to a run. Most belong to rows that are deleted again. */
const runBytesPerKey = 32;
const pageRows = 256;
/** Each page waits for its turn on an event loop that the first uploads keep busy. */
const basePageRows = 1024;
/** A longer key counts as several, which bounds the memory. */
const bytesPerKey = 128;

export class Chain {
  /** The files in the last snapshot. The reader of the base adds its rows. */
  readonly counts: ContentsCounter;
  readonly #fingerprint: string;
  readonly #remoteCount: number;
  readonly #lostKeyIds: ReadonlySet<string>;
  readonly #unsubscribe: () => void;
  #runs: readonly ChainRun[] = [];
  #baseRows = 0;
  /** The last entry that wrote each key. Undefined once the chain is closed. */
  #changed: Map<string, number> | undefined = new Map();
  #changedWeight = 0;
  #sinceSnapshot: ContentsCounter;
  /** The changes that arrive while a snapshot is taken, which may or may not show them. */
  #undecided: AppliedRows[] | undefined;

  constructor({ catalog, changes }: Replication, record: RemoteRecord) {
    this.#fingerprint = fingerprintOf(catalog, record);
    this.#remoteCount = readRemotes(catalog).length;
    this.#lostKeyIds = lostKeyIds(readClusterKeys(catalog));
    this.counts = new ContentsCounter(this.#remoteCount, this.#lostKeyIds);
    this.#sinceSnapshot = new ContentsCounter(0, this.#lostKeyIds);
    this.#unsubscribe = changes.listen((applied) => this.#note(applied));
  }

  /** Whether the next backup may build on these runs, and is then cheaper than a new base. */
  canGoOn(view: CatalogView, record: RemoteRecord): boolean {
    const [base] = this.#runs;
    if (base === undefined || this.#changed === undefined) return false;
    // Most of a small store's base is the journal, whose rows are few and large.
    if (this.#changed.size > Math.max(this.#baseRows, base.sizeBytes / runBytesPerKey)) return false;
    if (this.#fingerprint !== fingerprintOf(view, record) || this.#remoteCount !== readRemotes(view).length)
      return false;
    if (Math.max(record.damagedAt ?? 0, record.doubtedAt ?? 0) > base.lastIndex) return false;
    return this.#runs
      .flatMap(({ id }) => copiesOf(id))
      .every((id) => readObject(view, record.id, id)?.state === "stored");
  }

  next(): NextRun {
    let [earlier, tier] = [this.#runs, 0];
    for (; earlier.slice(1).at(-runsPerTier)?.tier === tier; tier++) earlier = earlier.slice(0, -runsPerTier);
    return { earlier, tier };
  }

  /** Takes a snapshot, which the caller must close, and brings `counts` up to it. */
  async snapshot(take: () => Promise<CatalogSnapshot>): Promise<CatalogSnapshot> {
    const undecided: AppliedRows[] = (this.#undecided = []);
    const view = await take().catch((error: unknown) => {
      this.close();
      throw error;
    });
    this.#undecided = undefined;
    const { index } = readMeta(view).applied;
    const [shown, later] = [this.#sinceSnapshot, new ContentsCounter(0, this.#lostKeyIds)];
    for (const { applied, fileRows } of undecided) (applied <= index ? shown : later).change(fileRows);
    if (this.#runs.length > 0) this.counts.include(shown);
    this.#sinceSnapshot = later;
    return view;
  }

  copyCounts(): ContentsCounter {
    return new ContentsCounter(this.#remoteCount, this.#lostKeyIds).include(this.counts);
  }

  /**
   * Returns a function that yields the rows of the next run, the same ones each time.
   * @throws {DepositoError} `node-busy` if too many keys have changed by now
   */
  rows(view: CatalogReader, { earlier }: NextRun, pacer: Pacer): () => AsyncGenerator<readonly Row[], void> {
    const since = earlier.at(-1)?.lastIndex;
    if (since === undefined) return () => this.#allRows(view);
    if (this.#changed === undefined)
      throw new DepositoError("node-busy", "too much has changed while the backup began: try again");
    const texts: string[] = [];
    this.#changed.forEach((index, text) => index > since && texts.push(text));
    texts.sort();
    return async function* () {
      for (let start = 0; start < texts.length; start += pageRows) {
        await pacer.next();
        const keys = texts.slice(start, start + pageRows).map((text) => Buffer.from(text, "latin1"));
        yield keys.map((key) => runRow({ key, value: view.get(key) }));
      }
    };
  }

  async *#allRows(view: CatalogReader): AsyncGenerator<readonly Row[], void> {
    this.#baseRows = 0;
    for await (const rows of rangePages({ catalog: view }, allRowsRange, basePageRows)) {
      this.#baseRows += rows.length;
      yield rows;
    }
  }

  /** Call it once the run's backup is finished. */
  add({ earlier, tier }: NextRun, run: Run, lastIndex: LogIndex): void {
    this.#runs = [...earlier, { ...run, tier, lastIndex }];
  }

  close(): void {
    this.#unsubscribe();
    this.#changed = undefined;
  }

  #note(applied: AppliedRows): void {
    const changed = this.#changed;
    if (changed === undefined) return;
    for (const { key, text = keyText(key) } of applied.writes) {
      const { size } = changed;
      if (changed.set(text, applied.applied).size > size) this.#changedWeight += Math.ceil(text.length / bytesPerKey);
    }
    if (this.#undecided === undefined) this.#sinceSnapshot.change(applied.fileRows);
    else this.#undecided.push(applied);
    if (this.#changedWeight > memoryBudgets().changedKeys / this.#remoteCount) this.close();
  }
}
