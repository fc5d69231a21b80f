/** The problems of remotes and of their metadata backups. */

import { isPoint, listedBackups } from "../../../catalog/remotes/backups.ts";
import { protectionMs } from "../../../catalog/remotes/protection.ts";
import { keptBackups } from "../../../maintenance/remote-backup/retention.ts";
import { isFolder } from "../../../remote/types.ts";
import { isBackupUnfinished, type RemoteStatus } from "../../cluster/remote-status.ts";
import type { Facts } from "../facts.ts";
import { stepToOpenRemotes } from "./keys.ts";
import { stepsToReplace } from "./mirrors.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

const codes = [
  "remote-failing",
  "remote-unknown",
  "remote-damaged",
  "remote-backup-failing",
  "remote-backup-late",
  "remote-point-stalled",
  "remote-refuses-files",
  "remote-history-damaged",
  "remote-history-unset",
  "remote-history-shrinking",
  "remote-protection-ending",
  "remote-unprotected",
  "remote-contested",
  "remote-unknown-content",
  "remote-backlog",
  "remote-shares-disk",
  "remote-shares-machine",
  "handing-over",
] as const;

export const remoteProblems = problemSource(codes, (facts) =>
  facts.remotes.flatMap((each) => [...problemsOf(each, facts)]),
);

const replaceClosed: Step = { code: "replace-closed-remote", values: {}, reversible: true };
const endRehearsal: Step = { code: "end-rehearsal", values: {}, reversible: true };

const maxHeldBackups = 100;

const bucketRepairs = { unreachable: "reach-remote", full: "free-remote-space", refused: "renew-remote-key" };
const folderRepairs = { ...bucketRepairs, unreachable: "mount-backup-disk", refused: "open-backup-folder" };

function stepsAfterRefusal(facts: Facts, code: string): readonly Step[] {
  return [
    ...(facts.keys.some(({ isGivenUp }) => isGivenUp) ? [replaceClosed] : []),
    stepToOpenRemotes(facts) ?? { code, values: {}, reversible: true },
  ];
}

function* problemsOf(status: RemoteStatus, facts: Facts): Generator<Finding<(typeof codes)[number]>> {
  const { record, condition: state, lastError, damagedFiles, backlog } = status;
  const { name: remote, unknown, contestedAt } = record;
  const warning = { severity: "warning", subject: remote, values: { remote }, steps: [], forClients: true } as const;
  const info = { ...warning, severity: "info" } as const;
  const run = (code: string, words: string): Step => ({
    code,
    values: {},
    command: `deposito remote ${words}`,
    reversible: true,
  });
  const takeOver = { ...run("take-over-remote", `set ${remote} --take-over`), reversible: false };
  // These commands would only fail while the remote does.
  const ifUp = (step: Step) => (state === "up" ? [step] : []);
  const repairs = isFolder(record) ? folderRepairs : bucketRepairs;
  // More space would not help a folder that is read-only.
  const isUnwritable =
    isFolder(record) && state === "full" && /read-only|only for reading/.test(lastError?.message ?? "");
  // A rehearsal is foreign by design. A take-over would take the backup from a server that is in use.
  const isRehearsal = record.isReadOnly === true && state === "foreign";
  const failing = { remote, state, ...(isFolder(record) && { kind: "folder" }), ...(isRehearsal && { isRehearsal }) };
  if (status.sharesDiskWith !== undefined && record.state === "active")
    yield {
      ...warning,
      code: "remote-shares-disk",
      steps: [{ code: "move-backup-folder", values: { remote }, reversible: true }],
    };
  if (record.isOnOwnMachine && record.state === "active")
    yield {
      ...warning,
      code: "remote-shares-machine",
      steps: [{ code: "replace-standby", values: { remote }, reversible: true }],
    };
  if (record.standby === "handing-over" && record.state === "active")
    yield {
      ...warning,
      severity: "critical",
      code: "handing-over",
      steps: [run("finish-hand-over", `hand-over ${remote}`), run("cancel-hand-over", `hand-over ${remote} --cancel`)],
    };
  if (state === "unknown") yield { ...warning, code: "remote-unknown" };
  else if (state !== "up")
    yield {
      ...warning,
      code: "remote-failing",
      values: { ...failing, ...(lastError && { error: lastError.message }) },
      steps: [
        ...(state === "refused"
          ? stepsAfterRefusal(facts, repairs.refused)
          : [
              state === "foreign"
                ? isRehearsal
                  ? endRehearsal
                  : takeOver
                : { code: repairs[isUnwritable ? "refused" : state], values: { remote }, reversible: true },
            ]),
        ...stepsToReplace(status),
      ],
      // The error may contain the remote's address.
      forClients: { values: failing },
    };
  if (damagedFiles > 0)
    yield {
      ...warning,
      code: "remote-damaged",
      values: { remote, files: damagedFiles },
      steps: ifUp(run("verify-remote", `verify ${remote}`)),
    };
  if (status.isBackupOverdue)
    yield {
      ...warning,
      code: isBackupUnfinished(status) ? "remote-backup-failing" : "remote-backup-late",
      steps: ifUp(run("back-up-to-remote", `backup ${remote}`)),
    };
  if (status.isPointStalled)
    yield { ...warning, code: "remote-point-stalled", steps: ifUp(run("check-remote-uploads", "ls")) };
  const { refused, refusedNames: names = [] } = status;
  if (refused !== undefined && record.state === "active")
    yield {
      ...warning,
      code: "remote-refuses-files",
      values: { remote, files: refused.count, names, error: refused.message },
      steps: [{ code: "fit-refused-files", values: {}, reversible: true }],
      forClients: { values: { remote, files: refused.count } },
    };
  // No warning, because nothing repairs an old point: `status --check` would fail for the whole period.
  const points = listedBackups(record).filter((backup) => isPoint(backup) && backup.hasDamage).length;
  if (points > 0)
    yield {
      ...info,
      code: "remote-history-damaged",
      isNotified: true,
      values: { remote, points },
      steps: [run("list-points", `points ${remote}`), ...ifUp(run("name-lost-files", `verify ${remote}`))],
    };
  const isOwnBackup = record.isBackup && record.state === "active" && !record.isReadOnly && state !== "foreign";
  const { protection } = record;
  if (isOwnBackup && (record.historyMs ?? protection) === undefined)
    yield {
      ...info,
      code: "remote-history-unset",
      steps: [run("keep-history", `set ${remote} --history 30d`)],
      forClients: false,
    };
  const protect = (code: string) => (record.isBackup ? [run(code, `set ${remote} --protect`)] : []);
  if (isOwnBackup && protection === undefined)
    yield { ...info, code: "remote-unprotected", steps: protect("protect-backup"), forClients: false };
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
        forClients: false,
      };
  // Each election makes the points of its time stay for the copy, until the list is full.
  const isCrowded = () =>
    (record.historyMs ?? 0) > 0 &&
    record.backups.length - keptBackups(record, record.backups.at(-1)?.at ?? 0).length > maxHeldBackups;
  if (contestedAt !== undefined)
    yield {
      ...(isCrowded() ? warning : info),
      code: "remote-contested",
      isNotified: true,
      steps: ifUp(takeOver),
      forClients: false,
    };
  if (unknown !== undefined)
    yield {
      ...info,
      code: "remote-unknown-content",
      values: { remote, objects: unknown.objects, backups: unknown.backups },
      steps: [
        ...(unknown.backups > 0 ? ifUp(run("list-unknown-points", `points ${remote}`)) : []),
        ...ifUp(run("preview-remote-prune", `prune ${remote} --dry-run`)),
      ],
      forClients: false,
    };
  if (backlog.files > 0) yield { ...info, code: "remote-backlog", values: { remote, files: backlog.files } };
}
