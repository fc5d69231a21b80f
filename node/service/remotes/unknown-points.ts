/** Finds the recovery points on a remote that the catalog lacks, such as the later ones after a restore of an earlier time. */

import { isPartial } from "../../catalog/remotes/backups.ts";
import { unknownCovers } from "../../maintenance/mirror/survey-mirror.ts";
import { RemoteContext } from "../../maintenance/remote/context.ts";
import { unknownBackups } from "../../maintenance/remote/unknown.ts";
import { isBackupDamage, listBackupObjects, readBackupObject, readTwice } from "../../remote/backups/backup-object.ts";
import type { ServiceOptions } from "../options.ts";
import type { Store, UnknownPoint } from "./types.ts";

/**
 * Oldest first, without partial and damaged backups. It calls the remote only if a restore or an inventory has given a
 * reason to expect any.
 * @throws {DepositoError} the errors of `RemoteStore`
 */
export async function readUnknownPoints(
  options: ServiceOptions,
  source: Store,
  signal: AbortSignal,
): Promise<readonly UnknownPoint[]> {
  const { record, mirror } = source;
  if (record.state === "lost" || (mirror?.unknownBackups ?? record.heldUpTo) === undefined) return [];
  const { store, keys } = await options.remotes.open(record);
  const points: UnknownPoint[] = [];
  const unknown = source.mirror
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
