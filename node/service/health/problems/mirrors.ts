/** The problems of the backup's mirrors. A mirror that is away has none until it lags, because disks take turns. */

import { isFolder } from "../../../remote/types.ts";
import type { MirrorStatus } from "../../cluster/mirror-status.ts";
import type { RemoteStatus } from "../../cluster/remote-status.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

const codes = [
  "mirror-failing",
  "mirror-behind",
  "mirror-damaged",
  "mirror-unknown-backups",
  "mirror-promotion-stalled",
] as const;

/** A mirror that has caught up switches within minutes. */
const maxPromotionMs = 3_600_000;

export const mirrorProblems = problemSource(codes, ({ remotes, nowMs }) =>
  remotes.flatMap((backup) => (backup.mirrors ?? []).flatMap((mirror) => [...problemsOf(mirror, backup, nowMs)])),
);

const run = (code: string, words: string, reversible = true): Step => ({
  code,
  values: {},
  command: `deposito remote ${words}`,
  reversible,
});

/** For a backup that may be gone: the promotion of the mirror with the newest point. */
export function stepsToReplace({ mirrors = [], condition }: RemoteStatus): readonly Step[] {
  if (condition !== "unreachable" && condition !== "refused") return [];
  const [best] = mirrors.filter(({ until }) => until !== undefined).sort((a, b) => (b.until ?? 0) - (a.until ?? 0));
  return best ? [run("replace-dead-backup", `promote ${best.record.name} --accept-data-loss`, false)] : [];
}

function repairOf({ record, condition }: MirrorStatus): Step {
  const advise = (code: string): Step => ({ code, values: {}, reversible: true });
  switch (condition) {
    case "unreachable":
      return advise(isFolder(record) ? "connect-mirror-disk" : "reach-remote");
    case "refused":
      return advise(isFolder(record) ? "open-backup-folder" : "renew-remote-key");
    case "full":
      return advise("free-mirror-space");
    case "foreign":
      return run("remove-foreign-mirror", `remove ${record.name}`);
    case "up":
    case "unknown":
      return advise("check-mirror-copying");
  }
}

function* problemsOf(
  status: MirrorStatus,
  backup: RemoteStatus,
  nowMs: number,
): Generator<Finding<(typeof codes)[number]>> {
  const { record, condition: state, lastError } = status;
  const { name: mirror, behindSince, unknownBackups, promotion } = record;
  const values = { mirror, state, ...(isFolder(record) && { kind: "folder" }) };
  const warning = {
    severity: "warning",
    subject: mirror,
    values,
    steps: [repairOf(status)],
    forClients: true,
  } as const;
  if (state === "full" || state === "refused" || state === "foreign")
    yield {
      ...warning,
      code: "mirror-failing",
      values: { ...values, ...(lastError && { error: lastError.message }) },
      // The error may contain the mirror's address.
      forClients: { values },
    };
  if (status.isOverdue) yield { ...warning, code: "mirror-behind", sinceMs: behindSince };
  // Marks that outlast the suspects are the backup's too, and `remote-history-damaged` tells of them.
  const points = record.backups.filter(({ hasDamage }) => hasDamage).length;
  if (record.suspects !== undefined && points > 0)
    yield { ...warning, code: "mirror-damaged", values: { ...values, points } };
  if (unknownBackups !== undefined)
    yield {
      code: "mirror-unknown-backups",
      severity: "info",
      // The mirror fills up meanwhile.
      isNotified: true,
      subject: mirror,
      values: { mirror, backups: unknownBackups },
      steps: state === "up" ? [run("preview-remote-prune", `prune ${mirror} --dry-run`)] : [],
      forClients: false,
    };
  if (promotion === undefined) return;
  const isBlocked =
    [state, backup.condition].some((each) => each !== "up" && each !== "unknown") ||
    backup.record.contestedAt !== undefined;
  if (isBlocked || (behindSince === undefined && nowMs - promotion.at > maxPromotionMs))
    yield {
      ...warning,
      code: "mirror-promotion-stalled",
      steps: [
        run("repeat-promotion", `promote ${mirror}${promotion.isStandby ? " --standby" : ""}`),
        run("cancel-promotion", `promote ${mirror} --cancel`),
      ],
      forClients: false,
    };
}
