/**
 * `deposito remote backup`, and the first backup that `remote add --backup` waits for. Both commands finish by saying
 * what a restore would bring back.
 */

import type { Command } from "commander";
import { backupText } from "../../../client/display/backup-status.ts";
import { ageText, timeText, timeWithSeconds } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { BackupStatusJson, ClusterStatusJson, MirrorJson, RemoteBackup } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { untilText } from "../../output/store-tables.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { findMirror } from "./find-store.ts";
import { watchMirror } from "./mirror-watch.ts";

interface BackupOptions extends CommonOptions {
  readonly wait?: true;
}

export function addRemoteBackup(remote: Command): void {
  const command = remote
    .command("backup <name>")
    .summary("back up to a remote now")
    .description(
      "Files are uploaded as they arrive. This command adds an encrypted backup of the metadata, reads it back, and " +
        "says what a restore would bring back. " +
        "For a mirror, it backs up to the backup, and --wait also waits until the mirror has that point.",
    )
    .option("--wait", "wait for a recovery point with the current files; exit with 6 if none comes, or it lacks files");
  clusterCommand(command, { "--wait": "always" }).run(backUp);
}

async function backUp(session: Session, target: string, { wait }: BackupOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts, locale } = output.texts;
  const operator = session.operator();
  const mirror = await findMirror(session, target);
  const name = mirror?.mirrorOf ?? target;
  const made = wait
    ? await completeBackup(session, name)
    : await operator.remotes.backUp(name, { signal, onBusy: noteReasons(session) });
  output.result(made, texts.backedUp(made.name, timeText(made.at), sizeText(made.bytes, locale)));
  if (made.encryptionKey !== undefined) output.note(texts.backupNeedsKey(made.encryptionKey));
  // Without --wait, the exit code says only whether the backup was written.
  const status = operator.cluster({ signal });
  if (wait) {
    requireComplete(session, made, await status);
    return mirror && (await awaitCopy(session, mirror, made));
  }
  const backup = (await status.catch(() => undefined))?.backup;
  if (backup !== undefined) output.note(restorableText(session, backup));
  if (made.kind === "partial" || (backup?.missing.waiting ?? 0) > 0) output.note(texts.waitHint(made.name));
  if (mirror !== undefined) output.note(output.texts.mirrors.fills(mirror.name));
}

/** Waits until the mirror has the point, or a later one. */
async function awaitCopy(session: Session, mirror: MirrorJson, { index = 0, at }: RemoteBackup): Promise<void> {
  const { output, signal } = session;
  const { mirrors: texts } = output.texts;
  const { name } = mirror;
  output.note(texts.copying(name, ageText(mirror.copyEverySeconds)));
  for await (const status of watchMirror(session, mirror, () => texts.goesOn)) {
    const backups = await session.operator().remotes.backups(name, { signal });
    const point = backups.findLast((each) => each.kind === "point" && each.index >= index);
    if (point?.hasDamage)
      throw new CommandError("unavailable", texts.damagedPoint(name), texts.verifyHint(mirror.mirrorOf));
    if (point !== undefined && status.archived)
      return output.warning({ warning: "mirror-archived", remote: name }, texts.hasArchived(name));
    if (point !== undefined && (status.until ?? "") >= at)
      return output.note(texts.has(name, untilText(status, output)));
  }
  throw new CommandError("conflict", texts.gone(name));
}

/**
 * Makes the first backup on a remote that was just added, and waits until it has the files.
 * @throws {DepositoProblem} if the remote fails
 * @throws {CommandError} `unavailable` if files are still missing there
 */
export async function followBackup(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts } = output.texts;
  const made = await completeBackup(session, name);
  if (made.encryptionKey !== undefined) output.note(texts.backupNeedsKey(made.encryptionKey));
  const status = await session.operator().cluster({ signal });
  // The status may not count the new backup yet. That is no failure, unless the backup itself lacks files.
  const isUncounted = status.backup === undefined || status.backup.reason === "pending";
  if (isUncounted && made.kind !== "partial") return output.note(texts.backupGoesOn);
  requireComplete(session, made, status);
}

/** Makes a backup and waits for the upload of its files, with a progress bar. */
export async function completeBackup(session: Session, name: string): Promise<RemoteBackup> {
  const { output, signal } = session;
  const transfer = (await output.openProgress(1, undefined)).start(name);
  const made = await session.operator().remotes.completeBackup(name, {
    signal,
    onBusy: noteReasons(session),
    onProgress({ files, totalFiles, bytes, totalBytes }) {
      transfer.update(bytes, totalBytes);
      transfer.phase(output.texts.remotes.uploaded(files, totalFiles));
    },
  });
  output.closeProgress();
  return made;
}

/** Returns a function that prints why the backup waits, and does not repeat itself. */
function noteReasons({ output }: Session): (reason: string) => void {
  let last: string | undefined;
  return (reason) => {
    // Cuts the server's advice to try again, because the command does that by itself.
    if (reason !== last) output.note(output.texts.remotes.backupWaits(reason.replace(/: try again.*/, "")));
    last = reason;
  };
}

/**
 * Prints what a restore would bring back. The arguments are the backup just made, and the cluster's status after it.
 * @throws {CommandError} `unavailable` if that backup is partial, if the status gives a `reason` to doubt the backup,
 * or if files are missing that the backup should have
 */
function requireComplete(session: Session, { name, kind }: RemoteBackup, { backup }: ClusterStatusJson): void {
  const { remotes: texts, backupStatus: labels } = session.output.texts;
  if (kind === "partial") throw new CommandError("unavailable", labels.noPoint(name), texts.backupGoesOn);
  if (backup === undefined) return;
  const answer = restorableText(session, backup);
  // Two kinds of missing files do not fail the command: those stored after a complete point, and those whose folders
  // are excluded from the backup.
  const isWhole = kind === "point" && backup.state === "complete";
  if (backup.reason !== undefined || (!isWhole && backup.missing.waiting + backup.missing.unavailable > 0))
    throw new CommandError("unavailable", answer, texts.backupGoesOn);
  session.output.note(answer);
}

/** What a restore would bring back, in one line. */
function restorableText({ output }: Session, backup: BackupStatusJson): string {
  const { headline, details } = backupText(backup, output.texts.backupStatus, timeWithSeconds);
  return `${headline}. ${details}`.trim();
}
