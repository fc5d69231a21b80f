/** The problems of the backup's mirrors. A mirror that is away has none until it lags, because disks take turns. */

import type { MirrorStatus } from "../../remotes/mirror-status.ts";
import type { RemoteStatus } from "../../remotes/remote-status.ts";
import type { Facts } from "../facts.ts";
import {
  advise,
  failure,
  repairsOf,
  run,
  type Store,
  sharing,
  stateValues,
  storeCodes,
  unknownContent,
  warningAbout,
} from "./stores.ts";
import { type Finding, problemSource } from "./types.ts";

const codes = [
  ...storeCodes("mirror"),
  "mirror-behind",
  "mirror-damaged",
  "mirror-archived",
  "mirror-unknown-backups",
  "mirror-promotion-stalled",
] as const;

/** A mirror that has caught up switches within minutes. */
const maxPromotionMs = 3_600_000;

export const mirrorProblems = problemSource(codes, (facts) =>
  facts.remotes.flatMap((backup) => (backup.mirrors ?? []).flatMap((mirror) => [...problemsOf(mirror, backup, facts)])),
);

function* problemsOf(
  status: MirrorStatus,
  backup: RemoteStatus,
  facts: Facts,
): Generator<Finding<(typeof codes)[number]>> {
  const { record, condition } = status;
  const { name, behindSince, unknownBackups, promotion } = record;
  const store: Store<"mirror"> = {
    ...status,
    kind: "mirror",
    record: { ...record, isReadOnly: backup.record.isReadOnly },
  };
  const repairs = repairsOf(store, facts);
  const steps = repairs.length > 0 ? repairs : [advise("check-mirror-copying")];
  const warning = { ...warningAbout(store), values: stateValues(store), steps };
  yield* sharing(store);
  if (condition === "full" || condition === "refused" || condition === "foreign") yield failure(store, repairs);
  if (status.isOverdue) yield { ...warning, code: "mirror-behind", sinceMs: behindSince };
  // Marks that outlast the suspects are the backup's too, and `remote-history-damaged` tells of them.
  const points = record.backups.filter(({ hasDamage }) => hasDamage).length;
  if (record.suspects !== undefined && points > 0)
    yield { ...warning, code: "mirror-damaged", values: { ...warning.values, points } };
  if (record.isArchived) yield { ...warning, code: "mirror-archived", steps: [advise("leave-archive")] };
  // Notified, because they take space that the backup does not need.
  if (unknownBackups !== undefined)
    yield { ...unknownContent(store, { backups: unknownBackups }), code: "mirror-unknown-backups", isNotified: true };
  if (promotion === undefined) return;
  const isLate = behindSince === undefined && facts.nowMs - promotion.at > maxPromotionMs;
  if (isLate || [store, backup].some(blocksPromotion))
    yield {
      ...warning,
      code: "mirror-promotion-stalled",
      steps: [
        run("repeat-promotion", `promote ${name}${promotion.isStandby ? " --standby" : ""}`),
        run("cancel-promotion", `promote ${name} --cancel`),
      ],
      forClients: false,
    };
}

function blocksPromotion({ condition, record }: Pick<Store, "condition" | "record">): boolean {
  return (condition !== "up" && condition !== "unknown") || record.contestedAt !== undefined;
}
