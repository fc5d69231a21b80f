/** The calls behind `DepositoClient.space`. */

import type { Abortable, Connection } from "../connection/connection.ts";
import { markOf, pagesOf, queryOf } from "../connection/paging.ts";
import { cleanupStep, spacePage } from "../connection/response-checks.ts";
import type { CleanupStep, SpacePage } from "../wire/bucket.ts";

export type SpaceReport = Omit<SpacePage, "next">;
export type CleanupSums = Omit<CleanupStep, "next" | "asOf">;

interface FolderRange {
  readonly after?: string | undefined;
  readonly last?: string | undefined;
}

export interface CleanupTarget {
  /** Earlier versions, including the trash, or unfinished S3 multipart uploads. */
  readonly kind: "versions" | "uploads";
  readonly prefix: string;
  /** Must be true if `prefix` is empty, unless `skipSubfolders` is. */
  readonly all?: boolean | undefined;
  readonly skipSubfolders?: boolean | undefined;
}

export interface CleanupPlan extends CleanupTarget, CleanupSums {
  readonly asOf: string;
}

export interface CleanupOptions extends Abortable {
  /** Called with the running totals after each request. */
  readonly onProgress?: ((sums: CleanupSums) => void) | undefined;
}

/** What uses the space, and how to free it. */
export class Space {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** The totals of every top-level folder and, for an operator, what else the disks hold. */
  read(options: Abortable = {}): Promise<SpaceReport> {
    return this.readRange({}, options);
  }

  /** @internal Like `read`, for the folders whose names follow `after`, up to and including `last`. */
  async readRange({ after, last }: FolderRange, { signal }: Abortable = {}): Promise<SpaceReport> {
    const limit = last === undefined ? 1000 : 100;
    const readPage = (from: string | undefined) => {
      const request = { method: "GET", path: `/v1/space${queryOf({ limit, after: from })}`, signal };
      return this.#connection.requestJson(request, spacePage);
    };
    const isInRange = (folder: string) => last === undefined || folder <= last;
    const pages: SpacePage[] = [];
    for await (const page of pagesOf(readPage, after)) {
      pages.push(page);
      if (!isInRange(page.next ?? "")) break;
    }
    const disks = pages.at(-1)?.disks;
    return {
      folders: pages.flatMap(({ folders }) => folders).filter(({ folder }) => isInRange(folder)),
      isCounted: pages.every(({ isCounted }) => isCounted),
      ...(disks && { disks }),
      ...markOf(pages.find(({ isPartial }) => isPartial) ?? {}),
    };
  }

  /** Counts what `free` would delete, and changes nothing. */
  plan(target: CleanupTarget, options: CleanupOptions = {}): Promise<CleanupPlan> {
    return this.#run(target, undefined, options);
  }

  /** Permanently deletes what the plan has counted, and nothing else. Repeat an interrupted call to continue. */
  async free(plan: CleanupPlan, options: CleanupOptions = {}): Promise<CleanupSums> {
    if (typeof plan.asOf !== "string") throw new TypeError("space.free needs the result of space.plan");
    const { count, bytes, locked, newer } = await this.#run(plan, plan.asOf, options);
    return { count, bytes, locked, newer };
  }

  /** Without `plannedAsOf`, this is a dry run. */
  async #run(
    { kind, prefix, all, skipSubfolders }: CleanupTarget,
    plannedAsOf: string | undefined,
    { signal, onProgress }: CleanupOptions,
  ): Promise<CleanupPlan> {
    const isChange = plannedAsOf !== undefined;
    const request = { method: "POST", path: `/v1/cleanups/${kind}?dryRun=${!isChange}`, isChange, signal };
    const sums = { count: 0, bytes: 0, locked: 0, newer: 0 };
    let asOf = plannedAsOf;
    const read = (after: string | undefined) =>
      this.#connection.requestJson({ ...request, json: { prefix, all, skipSubfolders, asOf, after } }, cleanupStep);
    for await (const step of pagesOf(read)) {
      asOf ??= step.asOf;
      for (const figure of ["count", "bytes", "locked", "newer"] as const) sums[figure] += step[figure];
      onProgress?.({ ...sums });
    }
    return { kind, prefix, all, skipSubfolders, asOf: asOf ?? "", ...sums };
  }
}
