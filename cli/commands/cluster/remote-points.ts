/** `deposito remote points` and `forget`. */

import type { Command } from "commander";
import { ageText, timeText, timeWithSeconds } from "../../../client/display/format.ts";
import { sourceFlags } from "../../../client/display/restore-command.ts";
import type { ListedBackup, RemoteJson } from "../../../client/index.ts";
import { attempt } from "../../attempt.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { DeletingPeriod } from "../../options/deleting-period.ts";
import { parseTime } from "../../options/time.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { findStore } from "./find-store.ts";

interface ForgetOptions extends CommonOptions {
  readonly before?: Date;
  readonly dryRun?: boolean;
}

export function addRemotePoints(remote: Command): void {
  clusterCommand(
    remote
      .command("points <name>")
      .summary("list the recovery points on a remote")
      .description(
        "Lists the remote's backups, oldest first. deposito restore chooses one with --as-of TIME or --backup ID.",
      ),
  ).run(async (session, name: string) => {
    await list(session, name);
    await noteUnknownPoints(session, name);
  });
  const command = remote
    .command("forget <name> [ids...]")
    .summary("delete recovery points")
    .description(
      "Deletes backups, and about an hour later the files that only they need. The newest backup always stays. The " +
        "newest recovery point goes only by its id, and only if a partial backup follows it.",
    )
    .addOption(
      new DeletingPeriod(
        "--before <time>",
        "all before a time such as 2026-12-20T18:00, or an age such as 7d",
        parseTime,
      ),
    )
    .option("--dry-run", "only list what would be deleted")
    .option("-f, --force", "skip the confirmation");
  clusterCommand(command, { "--before": "always", "--dry-run": { conflicts: ["--force"] }, "--force": "always" }).run(
    forget,
  );
}

async function list(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { points: texts } = output.texts.remotes;
  const backups = await session.operator().remotes.backups(name, { signal });
  if (backups.length === 0) return output.note(texts.none(name));
  const rows = backups.map((backup) => {
    const { id, at, kind, files, missingFiles, isDefault, hasDamage, encryptionKeys = [], keptFor } = backup;
    const notes = [
      isDefault && texts.isDefault,
      hasDamage && (backup.isLost ? texts.isLost : texts.hasDamage),
      encryptionKeys.length > 0 && texts.needsKey(encryptionKeys),
    ];
    return [
      id,
      timeWithSeconds(at),
      texts.kinds[kind],
      files ?? "-",
      missingFiles ?? "-",
      keptFor?.map((reason) => texts.reasons[reason] ?? reason).join(", ") || "-",
      notes.filter(Boolean).join("; "),
    ];
  });
  if (output.isJson) for (const backup of backups) output.result(backup, "");
  else output.result(backups, await output.table(texts.columns, rows));
}

async function noteUnknownPoints(session: Session, name: string): Promise<void> {
  const { output } = session;
  const { points: texts } = output.texts.remotes;
  const { remotes } = session.operator();
  const error = await attempt(session, async ({ signal }) => {
    const points = await remotes.unknownPoints(name, { signal });
    if (points.length === 0) return;
    const remote = await findStore(session, name);
    if (remote === undefined) return;
    const command = `deposito export ${sourceFlags(remote)} --backup ID --to DIR`;
    output.note(texts.unknown(points.length));
    for (const { id, at } of points) output.note(`  ${id}  ${timeWithSeconds(at)}`);
    output.note(output.texts.fromBackup.exportHint(command));
  });
  if (error !== undefined) output.note(texts.unknownUnread);
}

async function forget(session: Session, name: string, ids: string[], options: ForgetOptions): Promise<void> {
  const { output, signal } = session;
  const { points: texts } = output.texts.remotes;
  const { remotes } = session.operator();
  const { before, dryRun = false } = options;
  if ((ids.length === 0) === (before === undefined))
    throw new CommandError("usage", texts.idsOrTime, texts.listHint(name));
  let backups = await remotes.forget(name, before ? { before: before.toISOString() } : { ids }, {
    dryRun: true,
    signal,
  });
  if (!dryRun && backups.length > 0) {
    await requireConsent(session, [...describe(session, texts.wouldDelete, backups), texts.risk]);
    backups = await remotes.forget(name, { ids: backups.map(({ id }) => id) }, { signal });
  }
  output.result({ name, dryRun, backups }, describe(session, dryRun ? texts.wouldDelete : texts.deleted, backups));
  if (before !== undefined) output.note(texts.newestStay);
  if (!dryRun && backups.length > 0) output.note(texts.spaceReturns);
}

export function noteProtection({ output }: Session, { name, protection }: RemoteJson): void {
  if (protection === undefined) return;
  const { protection: texts } = output.texts.remotes;
  const { historySeconds, shortensAt, endsAt } = protection;
  if (shortensAt !== undefined) output.note(texts.shortens(name, timeText(shortensAt)));
  output.note(endsAt === undefined ? texts.holds(ageText(historySeconds)) : texts.ends(name, timeText(endsAt)));
}

function describe({ output }: Session, heading: (count: number) => string, backups: readonly ListedBackup[]): string[] {
  const { points: texts } = output.texts.remotes;
  return [
    heading(backups.length),
    ...backups.map(({ id, at, kind }) => `  ${id}  ${timeWithSeconds(at)}  ${texts.kinds[kind]}`),
    ...(backups.some(({ isDefault }) => isDefault) ? [texts.losesDefault] : []),
  ];
}
