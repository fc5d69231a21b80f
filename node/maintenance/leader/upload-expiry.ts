/**
 * The leader's job that aborts expired S3 multipart uploads (`catalog/folders/idle-uploads.ts`).
 *
 * It removes an upload's file before its parts. After that the log accepts neither a part nor a completion, and the
 * remaining parts are recognizable as orphans, even to the next leader. A missing row is no proof, so orphans that this
 * job did not make go only after `confirmUnused`. They first wait for one pass, since a request may be removing them.
 */

import { unthrottled } from "../../base/flow/background-throttle.ts";
import type { BlobId, ClientId } from "../../base/ids.ts";
import type { FileCommand } from "../../catalog/commands/command-types.ts";
import { isUploadExpired } from "../../catalog/folders/idle-uploads.ts";
import { allPartsPrefix, allUploadsPrefix, partsFolderOf, uploadOfPart } from "../../catalog/model/multipart-names.ts";
import { ageStartOf } from "../../catalog/model/record-updates.ts";
import type { CatalogView, FileRecord, WallMs } from "../../catalog/model/types.ts";
import { afterFilePrefix, clientRange, fileRange, rangeFrom } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { clientOfRow, readFile } from "../../catalog/tables/read-rows.ts";
import type { AgeClock } from "../../consensus/cluster-clock.ts";
import type { Replication } from "../../consensus/types.ts";
import { type ConfirmOptions, confirmUnused, maxSuspects } from "../confirm-unused.ts";
import { proposeInBatches } from "../propose-batch.ts";
import { inSteps, type ScanStep } from "./in-steps.ts";

export interface UploadExpiryOptions extends Pick<ConfirmOptions, "snapshotCatalog" | "signal"> {
  readonly cluster: Pick<Replication, "catalog" | "propose">;
  readonly clock: AgeClock;
}

/** A pass is frequent while it reads few rows, since a user who has shortened a period may be waiting. */
const pauses = { minMs: 10_000, maxMs: 3_600_000, perRowMs: 10 };

/** Whether the job aborts the upload now. A dry run passes the `idleUploadsMs` that it would set. */
export async function isDueForAbort(
  cluster: Pick<Replication, "catalog">,
  upload: FileRecord,
  nowMs: WallMs,
  idleUploadsMs?: number,
): Promise<boolean> {
  if (!isUploadExpired(cluster.catalog, upload, nowMs, { idleUploadsMs })) return false;
  const { clientId, name } = upload;
  let lastPartAt = 0;
  for await (const rows of rangePages(cluster, fileRange(clientId, partsFolderOf(name), undefined)))
    lastPartAt = Math.max(lastPartAt, ...rows.map((row) => ageStartOf(listedFile(clientId, row))));
  return isUploadExpired(cluster.catalog, upload, nowMs, { lastPartAt, idleUploadsMs });
}

export class UploadExpiry {
  readonly #options: UploadExpiryOptions;
  readonly step: ScanStep;
  /** The clients and uploads that the current pass has read. */
  #rows = 0;
  /** The blob of one part of each upload whose row the last pass did not find. */
  #suspects = new Set<BlobId>();

  constructor(options: UploadExpiryOptions) {
    const { clock } = options;
    const pause = { clock, ms: pauses.minMs };
    this.#options = options;
    this.step = inSteps({ pass: () => this.#runPass(pause), pause });
  }

  async *#runPass(pause: { ms: number }): AsyncGenerator<void, void> {
    const { cluster } = this.#options;
    this.#rows = 0;
    const earlier = this.#suspects;
    this.#suspects = new Set();
    const lasting: FileRecord[] = [];
    for await (const rows of rangePages(cluster, clientRange(undefined))) {
      this.#rows += rows.length;
      for (const { clientId, files } of rows.map(clientOfRow)) {
        if (files === 0) continue;
        yield* this.#removeExpiredUploads(clientId);
        for (const part of yield* this.#findOrphans(clientId)) {
          this.#suspects.add(part.blob.blobId);
          if (earlier.has(part.blob.blobId) && lasting.length < maxSuspects) lasting.push(part);
        }
      }
      yield;
    }
    // Not throttled, because the leader's other scans wait for this step.
    for (const part of await confirmUnused({ ...this.#options, throttle: unthrottled }, lasting, isOrphan))
      yield* this.#removeParts(part.clientId, uploadOfPart(part));
    pause.ms = Math.min(pauses.maxMs, Math.max(pauses.minMs, pauses.perRowMs * this.#rows));
  }

  async *#removeExpiredUploads(clientId: ClientId): AsyncGenerator<void, void> {
    const { cluster, clock } = this.#options;
    for await (const rows of rangePages(cluster, fileRange(clientId, allUploadsPrefix, undefined))) {
      if (rows.length === 0) return;
      this.#rows += rows.length;
      const nowMs = clock.wallMs();
      const expired: FileRecord[] = [];
      for (const upload of rows.map((row) => listedFile(clientId, row)))
        if (await isDueForAbort(cluster, upload, nowMs)) expired.push(upload);
      yield* this.#remove(expired);
      for (const { name } of expired)
        if (readFile(cluster.catalog, clientId, name) === undefined) yield* this.#removeParts(clientId, name);
      yield;
    }
  }

  /** Returns the first part of each upload that has no row. A pass reads no other parts. */
  async *#findOrphans(clientId: ClientId): AsyncGenerator<void, readonly FileRecord[]> {
    const { catalog } = this.#options.cluster;
    const orphans: FileRecord[] = [];
    for (let range = fileRange(clientId, allPartsPrefix, undefined); ;) {
      const [row] = await catalog.range({ ...range, limit: 1 });
      if (row === undefined) return orphans;
      const part = listedFile(clientId, row);
      if (isOrphan(catalog, part)) orphans.push(part);
      range = rangeFrom(range, afterFilePrefix(clientId, partsFolderOf(uploadOfPart(part))));
      yield;
    }
  }

  async *#removeParts(clientId: ClientId, upload: FileRecord["name"]): AsyncGenerator<void, void> {
    for await (const rows of rangePages(this.#options.cluster, fileRange(clientId, partsFolderOf(upload), undefined)))
      yield* this.#remove(rows.map((row) => listedFile(clientId, row)));
  }

  #remove(files: readonly FileRecord[]): AsyncGenerator<void, void> {
    const { cluster, clock } = this.#options;
    const common = {
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
      at: clock.wallMs(),
      isExpiry: true as const,
    };
    const removals = files.map(({ clientId, name }): FileCommand => ({ type: "remove", clientId, name, ...common }));
    return proposeInBatches(cluster, removals);
  }
}

function isOrphan(view: CatalogView, part: FileRecord): boolean {
  return readFile(view, part.clientId, uploadOfPart(part)) === undefined;
}
