/** The mirrors' part of the cluster status, and its gauges at `/metrics`. */

import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import { defaultBackup, isWhole } from "../../catalog/remotes/backups.ts";
import { currentUntil, type MirrorView, type RemoteView } from "../../maintenance/health/remote-state.ts";

export interface MirrorStatus extends MirrorView {
  /** A restore from the mirror alone gives the state at this time, without `missingFiles`. */
  readonly until: WallMs | undefined;
  readonly missingFiles: number;
  /** For how long the backup has had a newer point. */
  readonly lagMs: number;
  readonly isOverdue: boolean;
}

export function mirrorStatus(backup: RemoteView, mirror: MirrorView, nowMs: WallMs): MirrorStatus {
  const { record, condition } = mirror;
  // Silence is no evidence of loss, but these are.
  const isReliable =
    record.state !== "emptying" &&
    condition !== "foreign" &&
    condition !== "refused" &&
    !(backup.record.isForeign ?? backup.record.isReadOnly) &&
    !(record.isForeign ?? record.isOutranked ?? record.isArchived);
  const restored = isReliable ? defaultBackup(record.backups) : undefined;
  const point = restored && isWhole(restored) && !restored.hasDamage ? restored : undefined;
  const lagMs = Math.max(0, nowMs - (record.behindSince ?? nowMs));
  return {
    ...mirror,
    until: point && currentUntil(backup, point),
    missingFiles: point?.summary?.missingFiles ?? 0,
    lagMs,
    isOverdue: record.state !== "emptying" && lagMs > record.settings.warnAfterMs,
  };
}

export function registerMirrorMetrics(metrics: Metrics | undefined, mirrors: () => readonly MirrorStatus[]): void {
  const { labeledGauge } = meterOf(metrics);
  labeledGauge("deposito_mirror_state", "1 for each mirror's current state", ["mirror", "state"], () =>
    mirrors().map(({ record, condition }) => [{ mirror: record.name, state: condition }, 1]),
  );
  labeledGauge(
    "deposito_mirror_lag_seconds",
    "For how long the backup has had a newer recovery point than each mirror",
    ["mirror"],
    () => mirrors().map(({ record, lagMs }) => [{ mirror: record.name }, lagMs / 1000]),
  );
}
