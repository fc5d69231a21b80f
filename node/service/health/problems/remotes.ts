/** The problems of the backup and of cold storage. `stores.ts` has those that they share with mirrors. */

import { hasFeature } from "../../../catalog/model/level.ts";
import { hasUnacknowledgedLoss, isDamagedPoint } from "../../../catalog/remotes/lost-history.ts";
import { protectionMs } from "../../../catalog/remotes/protection.ts";
import { keptBackups } from "../../../maintenance/remote-backup/retention.ts";
import { isBackupUnfinished, type RemoteStatus } from "../../remotes/remote-status.ts";
import type { Facts } from "../facts.ts";
import { advise, failure, ifUp, repairsOf, run, sharing, storeCodes, unknownContent, warningAbout } from "./stores.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

const codes = [
  ...storeCodes("remote"),
  "remote-unknown",
  "remote-damaged",
  "remote-backup-failing",
  "remote-backup-late",
  "remote-point-stalled",
  "remote-refuses-files",
  "remote-history-lost",
  "remote-history-damaged",
  "remote-history-unset",
  "remote-history-shrinking",
  "remote-protection-ending",
  "remote-unprotected",
  "remote-unknown-content",
  "remote-backlog",
  "handing-over",
] as const;

type Remote = RemoteStatus & { readonly kind: "remote" };
type Findings = Generator<Finding<(typeof codes)[number]>>;

export const remoteProblems = problemSource(codes, (facts) =>
  facts.remotes.flatMap((status) => {
    const remote: Remote = { ...status, kind: "remote" };
    return [
      ...sharing(remote, () => isCrowded(remote)),
      ...stateProblems(remote, facts),
      ...uploadProblems(remote),
      ...historyProblems(remote, facts),
      ...settingProblems(remote),
    ];
  }),
);

const maxHeldBackups = 100;

/** On a contested remote, each election makes the points of its time stay for the copy, until the list is full. */
function isCrowded({ record }: Remote): boolean {
  const { historyMs = 0, backups } = record;
  return historyMs > 0 && backups.length - keptBackups(record, backups.at(-1)?.at ?? 0).length > maxHeldBackups;
}

/** For a backup that may be gone: the promotion of the mirror with the newest point. */
function stepsToReplace({ mirrors = [], condition }: Remote): readonly Step[] {
  if (condition !== "unreachable" && condition !== "refused") return [];
  const [best] = mirrors.filter(({ until }) => until !== undefined).sort((a, b) => (b.until ?? 0) - (a.until ?? 0));
  return best ? [run("replace-dead-backup", `promote ${best.record.name} --accept-data-loss`, false)] : [];
}

function* stateProblems(store: Remote, facts: Facts): Findings {
  const { name, standby, state, unknown } = store.record;
  const warning = warningAbout(store);
  if (standby === "handing-over" && state === "active")
    yield {
      ...warning,
      severity: "critical",
      code: "handing-over",
      steps: [run("finish-hand-over", `hand-over ${name}`), run("cancel-hand-over", `hand-over ${name} --cancel`)],
    };
  if (store.condition === "unknown") yield { ...warning, code: "remote-unknown" };
  else if (store.condition !== "up") yield failure(store, [...repairsOf(store, facts), ...stepsToReplace(store)]);
  if (unknown !== undefined) {
    const { objects, backups } = unknown;
    yield { ...unknownContent(store, { objects, backups }), code: "remote-unknown-content" };
  }
}

function* uploadProblems(store: Remote): Findings {
  const { record, damagedFiles, backlog, refused, refusedNames: names = [] } = store;
  const { name: remote } = record;
  const warning = warningAbout(store);
  if (damagedFiles > 0)
    yield {
      ...warning,
      code: "remote-damaged",
      values: { remote, files: damagedFiles },
      steps: ifUp(store, run("verify-remote", `verify ${remote}`)),
    };
  if (store.isBackupOverdue)
    yield {
      ...warning,
      code: isBackupUnfinished(store) ? "remote-backup-failing" : "remote-backup-late",
      steps: ifUp(store, run("back-up-to-remote", `backup ${remote}`)),
    };
  if (store.isPointStalled)
    yield { ...warning, code: "remote-point-stalled", steps: ifUp(store, run("check-remote-uploads", "ls")) };
  if (refused !== undefined && record.state === "active")
    yield {
      ...warning,
      code: "remote-refuses-files",
      values: { remote, files: refused.count, names, error: refused.message },
      steps: [advise("fit-refused-files")],
      forClients: { values: { remote, files: refused.count } },
    };
  if (backlog.files > 0)
    yield { ...warning, severity: "info", code: "remote-backlog", values: { remote, files: backlog.files } };
}

function* historyProblems(store: Remote, { level }: Facts): Findings {
  const { record } = store;
  const { name: remote } = record;
  const warning = warningAbout(store);
  const listPoints = run("list-points", `points ${remote}`);
  // Below that level, nothing could end the warning for the whole period of the history.
  const canAcknowledge = hasFeature(level, "acknowledgedLosses");
  if (canAcknowledge && record.state === "active" && hasUnacknowledgedLoss(record))
    yield {
      ...warning,
      code: "remote-history-lost",
      steps: [listPoints, run("acknowledge-loss", `set ${remote} --acknowledge-loss`)],
    };
  const points = record.backups.filter(isDamagedPoint).length;
  if (points > 0)
    yield {
      ...warning,
      severity: "info",
      code: "remote-history-damaged",
      ...(!canAcknowledge && { isNotified: true }),
      values: { remote, points },
      steps: [listPoints, ...ifUp(store, run("name-lost-files", `verify ${remote}`))],
    };
}

function* settingProblems(store: Remote): Findings {
  const { name: remote, isBackup, state, isReadOnly, historyMs, protection } = store.record;
  const warning = { ...warningAbout(store), forClients: false };
  const info = { ...warning, severity: "info" } as const;
  const isOwnBackup = isBackup && state === "active" && !isReadOnly && store.condition !== "foreign";
  const protect = (code: string) => (isBackup ? [run(code, `set ${remote} --protect`)] : []);
  if (isOwnBackup && (historyMs ?? protection) === undefined)
    yield { ...info, code: "remote-history-unset", steps: [run("keep-history", `set ${remote} --history 30d`)] };
  if (isOwnBackup && protection === undefined)
    yield { ...info, code: "remote-unprotected", steps: protect("protect-backup") };
  for (const [code, since] of [
    ["remote-history-shrinking", protection?.shortening],
    ["remote-protection-ending", protection?.ending],
  ] as const)
    if (since !== undefined)
      yield {
        ...warning,
        code,
        values: { remote, at: new Date(since.at + protectionMs).toISOString() },
        steps: protect("cancel-backup-change"),
      };
}
