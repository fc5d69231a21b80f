/** Finds the recovery points on a remote that the catalog lacks, such as the later ones after a restore of an earlier time. */

import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isPartial } from "../../catalog/remotes/backups.ts";
import { type FoundMirror, mirrorAsRemote } from "../../catalog/remotes/mirrors.ts";
import { unknownCovers } from "../../maintenance/mirror/survey-mirror.ts";
import { RemoteContext } from "../../maintenance/remote/context.ts";
import { unknownBackups } from "../../maintenance/remote/unknown.ts";
import { isBackupDamage, listBackupObjects, readBackupObject, readTwice } from "../../remote/backups/backup-object.ts";
import type { ServiceOptions } from "../options.ts";
import type { UnknownPoint } from "./types.ts";

/**
 * Oldest first, without partial and damaged backups. It calls the remote only if a restore or an inventory has given a
 * reason to expect any.
 * @throws {DepositoError} the errors of `RemoteStore`
 */
export async function readUnknownPoints(
  options: ServiceOptions,
  source: RemoteRecord | FoundMirror,
  signal: AbortSignal,
): Promise<readonly UnknownPoint[]> {
  const isMirror = "mirror" in source;
  const record = isMirror ? mirrorAsRemote(source) : source;
  if (record.state === "lost" || (isMirror ? source.mirror.unknownBackups : record.heldUpTo) === undefined) return [];
  const { store, keys } = await options.remotes.open(record);
  const points: UnknownPoint[] = [];
  const unknown = isMirror
    ? unknownCovers(source, await listBackupObjects(store, signal))
    : await unknownBackups(new RemoteContext(options, record, signal), store);
  for (const { id } of unknown)
    try {
      const cover = await readTwice(() => readBackupObject({ store, keys, id }, signal, async (read) => read));
      if (!isPartial(cover)) points.push({ id, at: cover.at });
    } catch (error) {
      if (!isBackupDamage(error)) throw error;
    }
  return points.sort((one, other) => one.at - other.at);
}
