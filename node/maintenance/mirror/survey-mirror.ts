/**
 * Compares the covers on a mirror (each backup's own object) with the mirror's row in the catalog, and records what the
 * row lacks.
 */

import type { MirrorId } from "../../catalog/model/remote-types.ts";
import type { FoundMirror } from "../../catalog/remotes/mirrors.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { listBackupObjects, type StoredBackup } from "../../remote/backups/backup-object.ts";
import {
  defaultPoint,
  readStoredPoints,
  type StoredPoint,
  type StoredPoints,
} from "../../remote/backups/stored-points.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { RemoteContext } from "../remote/context.ts";
import { isUnknownKey } from "../remote/unknown.ts";
import { outrank } from "../remote/unknown-points.ts";
import { noteArchive } from "./archive.ts";
import { noteMirror, requireMirror } from "./open-mirror.ts";

export function knownIds({ mirror }: FoundMirror): readonly string[] {
  return [...mirror.backups.map(({ id }) => id), ...mirror.pendingIds];
}

/** The covers that the mirror may have, and that the backup has expired. */
export function expiredIds(found: FoundMirror): readonly string[] {
  const listed = new Set(found.backup.backups.map(({ id }) => id));
  return knownIds(found).filter((id) => !listed.has(id));
}

export interface Survey {
  readonly stored: readonly StoredBackup[];
  readonly unknown: readonly StoredBackup[];
  /** Those of `unknown` that can be read. */
  readonly unknownPoints: readonly StoredPoint[];
  /** The backups that count as copied, and are not there. Objects may have gone with them. */
  readonly absentIds: readonly string[];
}

/**
 * Surveys one mirror, which this cluster must own. A survey reads covers only if it finds an unknown one, and does not
 * read a cover again that it has read before.
 */
export class MirrorSurveyor {
  readonly #context: RemoteContext;
  readonly #id: MirrorId;
  #earlier: StoredPoints | undefined;

  constructor(context: RemoteContext, id: MirrorId) {
    this.#context = context;
    this.#id = id;
  }

  /**
   * Lists the mirror's covers, and updates its row. If a restore would take an unknown point, also raises the rank of
   * the next point (`outrank`).
   * @throws the errors of `RemoteStore` and of `propose`
   */
  async survey(remote: OpenRemote): Promise<Survey> {
    const context = this.#context;
    const { backups: expected } = requireMirror(context, this.#id).mirror;
    const stored = await listBackupObjects(remote.store, context.signal);
    await context.barrier();
    const found = requireMirror(context, this.#id);
    const unknown = stored.filter(({ key }) => isUnknownKey(context.options.replication.catalog, this.#id, key));
    const points = unknown.length === 0 ? [] : await this.points(remote, stored);
    const unknownPoints = points.filter(({ id }) => unknown.some((each) => each.id === id));
    const restored = defaultPoint(points);
    const isOutranked = restored !== undefined && unknownPoints.includes(restored);
    // Covers that the backup lists and the mirror's row lacks become pending. A restored catalog lacks those of the
    // last rounds, and they would turn unknown if the backup expired them before they are copied again.
    const begun = stored
      .filter((each) => !unknown.includes(each) && !knownIds(found).includes(each.id))
      .map((each) => each.id);
    const { unknownBackups = 0, isOutranked: wasOutranked = false } = found.mirror;
    if (begun.length > 0 || unknown.length !== unknownBackups || isOutranked !== wasOutranked)
      await noteMirror(context, this.#id, { begun, unknownBackups: unknown.length, isOutranked });
    if (isOutranked) await outrank(context, restored);
    if (stored.some(({ isArchived }) => isArchived)) await noteArchive(context, this.#id);
    const absent = expected.filter((each) => !stored.some((cover) => cover.id === each.id));
    return { stored, unknown, unknownPoints, absentIds: absent.map((each) => each.id) };
  }

  /** Reads the covers in `stored`, and returns the readable ones, newest first. @throws the errors of `RemoteStore` */
  async points(remote: OpenRemote, stored: readonly StoredBackup[]): Promise<readonly StoredPoint[]> {
    const { options, signal } = this.#context;
    const ownerId = readMeta(options.replication.catalog).clusterId;
    this.#earlier = await readStoredPoints(remote, signal, { ownerId, stored, earlier: this.#earlier });
    return this.#earlier.points;
  }
}
