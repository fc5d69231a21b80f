/** Finds the recovery points on a remote that the catalog lacks, such as the later ones after a restore of an earlier time. */

import { isPartial } from "../../catalog/remotes/backups.ts";
import { RemoteContext } from "../../maintenance/remote/context.ts";
import { unknownBackups } from "../../maintenance/remote/unknown.ts";
import { readStoredPoints } from "../../remote/backups/stored-points.ts";
import type { ServiceOptions } from "../options.ts";
import type { Store, UnknownPoint } from "./types.ts";

/**
 * Oldest first, without partial and damaged backups. It calls the remote only if a restore, an inventory or another owner has given a
 * reason to expect any.
 * @throws {DepositoError} the errors of `RemoteStore`
 */
export async function readUnknownPoints(
  options: ServiceOptions,
  { record, mirror }: Store,
  signal: AbortSignal,
): Promise<readonly UnknownPoint[]> {
  if (record.state === "lost" || (mirror?.unknownBackups ?? record.heldUpTo ?? record.isForeign) === undefined)
    return [];
  const remote = await options.remotes.open(record);
  const stored = await unknownBackups(new RemoteContext(options, record, signal), remote.store);
  const { points } = await readStoredPoints(remote, signal, { stored });
  const whole = points.filter(({ cover }) => !isPartial(cover));
  return whole.map(({ id, cover }) => ({ id, at: cover.at })).sort((one, other) => one.at - other.at);
}
