/**
 * Counts files by the set of nodes that hold them. `RiskCounter` uses these counts to compute the effect of losing
 * nodes or machines without scanning the files. The same pass counts folder markers and multipart uploads.
 */

import { type Throttle, throttlePages } from "../../base/flow/background-throttle.ts";
import { type LogIndex, writeSequence } from "../../base/ids.ts";
import { allPartsPrefix, allUploadsPrefix } from "../../catalog/model/multipart-names.ts";
import { isFolderMarker } from "../../catalog/model/names.ts";
import { clusterKeyIdOf } from "../../catalog/model/seal.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import { digestHex } from "../../catalog/tables/digest.ts";
import { allFilesRange, parseFileKey } from "../../catalog/tables/keys.ts";
import { asListed, listedFile } from "../../catalog/tables/listed-file.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { ChangedRow } from "../../catalog/tables/overlay.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import type { Counts, SavedCounts } from "../../storage/saved-counts.ts";
import type { CatalogSnapshot } from "../../storage/types.ts";
import { type FileKind, type FileReplicas, fileKindOf } from "./file-state.ts";

/** What a file's health, and how it is counted, depend on. */
interface FileGroup extends FileReplicas {
  readonly keyId?: string | undefined;
  readonly kind: FileKind;
}

/** The number and size of the files of one group. */
export interface Placement extends FileGroup {
  readonly files: number;
  readonly bytes: number;
}

interface PlacementCounter extends Placement {
  files: number;
  bytes: number;
}

/** The unfinished S3 multipart uploads, their parts, and the size of those. Each upload and each part is a hidden file. */
export interface UploadCounts {
  readonly uploads: number;
  readonly parts: number;
  readonly bytes: number;
}

export interface PlacementCountsOptions {
  readonly cluster: Pick<Replication, "applied" | "catalog" | "files">;
  readonly counts?: SavedCounts | undefined;
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  readonly throttle: Throttle;
}

const noUploads = () => ({ uploads: 0, parts: 0, bytes: 0 });
const pageRows = 200;
/** One placement has many keys, since rows list their holders in any order. At most this many keys are cached. */
const maxCachedKeys = 10_000;

/**
 * Each node scans its own catalog once, updates the counts incrementally, and saves them when it stops:
 *
 *   a snapshot of the catalog ──► counted page by page ──┐
 *   the changes applied since then ──────────────────────┴─► one count for each set of nodes
 */
export class PlacementCounts {
  readonly #options: PlacementCountsOptions;
  readonly #counters = new Map<string, PlacementCounter>();
  readonly #byKey = new Map<string, PlacementCounter>();
  #uploads = noUploads();
  #folderMarkers = 0;
  #isComplete = false;

  constructor(options: PlacementCountsOptions) {
    const { cluster, counts } = options;
    this.#options = options;
    counts?.provide("placements", () => this.#countsToSave());
    const saved = counts?.previous.placements;
    if (saved?.uploads === undefined || saved.folderMarkers === undefined || saved.digest !== this.#digest()) return;
    for (const { nodes, files, bytes, kind = "current", ...group } of saved.groups) {
      const holders = nodes.map(
        (node) => ({ node, state: "present", writeSequence: writeSequence(0), yielding: false }) as const,
      );
      Object.assign(this.#counterFor({ ...group, kind, holders }), { files, bytes });
    }
    this.#uploads = { ...saved.uploads };
    this.#folderMarkers = saved.folderMarkers;
    cluster.files.watchAll((rows) => this.#applyChanges(rows));
    this.#isComplete = true;
  }

  /** Undefined until all files are counted. */
  get all(): readonly Placement[] | undefined {
    return this.#isComplete ? [...this.#counters.values()].filter(({ files }) => files > 0) : undefined;
  }

  /** Undefined until all files are counted. */
  get uploads(): UploadCounts | undefined {
    return this.#isComplete ? { ...this.#uploads } : undefined;
  }

  /** Among the current files. 0 until all files are counted. */
  get folderMarkers(): number {
    return this.#isComplete ? this.#folderMarkers : 0;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /**
   * Counts all files, unless `signal` aborts. It then follows changes for as long as the catalog is open.
   * @throws catalog read errors; the call can be retried
   */
  async start(signal: AbortSignal): Promise<undefined> {
    const { cluster, snapshotCatalog, throttle } = this.#options;
    this.#counters.clear();
    this.#byKey.clear();
    this.#uploads = noUploads();
    this.#folderMarkers = 0;
    const buffered: { readonly applied: LogIndex; readonly rows: readonly ChangedRow[] }[] = [];
    let onChange = (rows: readonly ChangedRow[]): void => {
      buffered.push({ applied: cluster.applied, rows });
    };
    const stop = cluster.files.watchAll((rows) => onChange(rows));
    try {
      const catalog = await snapshotCatalog();
      try {
        const { index } = readMeta(catalog).applied;
        onChange = (rows) => this.#applyChanges(rows);
        for (const { applied, rows } of buffered) if (applied > index) this.#applyChanges(rows);
        const pages = rangePages({ catalog }, allFilesRange(undefined), pageRows);
        for await (const rows of throttlePages(throttle, signal, pages)) for (const row of rows) this.#add(row, 1);
      } finally {
        await catalog.close();
      }
    } catch (error) {
      stop();
      throw error;
    }
    this.#isComplete = true;
  }

  /** Earlier releases group without keys and kinds. The suffix makes a node count again after a change of release. */
  #digest(): string {
    return `${digestHex(readMeta(this.#options.cluster.catalog).digest)} by key and kind`;
  }

  #countsToSave(): Counts["placements"] {
    const groups = this.all?.map(({ holders, ...group }) => ({ ...group, nodes: holders.map(({ node }) => node) }));
    return groups && { digest: this.#digest(), groups, uploads: this.#uploads, folderMarkers: this.#folderMarkers };
  }

  #applyChanges(rows: readonly ChangedRow[]): void {
    for (const { key, before, value } of rows) {
      if (before !== undefined) this.#add({ key, value: before }, -1);
      if (value !== undefined) this.#add({ key, value }, 1);
    }
  }

  #add(row: Row, files: 1 | -1): void {
    const { clientId, name } = parseFileKey(row.key);
    const file = asListed(listedFile(clientId, row, name));
    const kind = fileKindOf(name);
    const placementKey = kind + file.placementKey;
    let counter = this.#byKey.get(placementKey);
    if (counter === undefined) {
      if (this.#byKey.size === maxCachedKeys) this.#byKey.clear();
      const { replicas, cappedFrom, holders, remote } = file;
      counter = this.#counterFor({ replicas, cappedFrom, holders, remote, keyId: clusterKeyIdOf(file), kind });
      this.#byKey.set(placementKey, counter);
    }
    counter.files += files;
    const { sizeBytes } = file.seal ?? file;
    counter.bytes += files * sizeBytes;
    if (kind === "current" && isFolderMarker(name, sizeBytes)) this.#folderMarkers += files;
    if (name.startsWith(allUploadsPrefix)) this.#uploads.uploads += files;
    if (!name.startsWith(allPartsPrefix)) return;
    this.#uploads.parts += files;
    this.#uploads.bytes += files * sizeBytes;
  }

  #counterFor(group: FileGroup): PlacementCounter {
    const { replicas, cappedFrom, holders, remote, keyId, kind } = group;
    const present = holders.filter(({ state }) => state === "present");
    const nodes = present.map(({ node }) => node).sort();
    const text = `${kind} ${keyId} ${replicas} ${cappedFrom} ${nodes.join()} ${remote?.id} ${remote?.state} ${intactLocation({ remote }) !== undefined}`;
    const counter = this.#counters.get(text) ?? { ...group, holders: present, files: 0, bytes: 0 };
    this.#counters.set(text, counter);
    return counter;
  }
}
