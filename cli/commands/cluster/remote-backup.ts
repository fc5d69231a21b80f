/** `deposito remote backup`, and the end of `remote add --backup`. Both end with what a restore would bring back. */

import type { Command } from "commander";
import { backupText } from "../../../client/display/backup-status.ts";
import { timeText, timeWithSeconds } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { BackupStatusJson } from "../../../client/remote-status-wire.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface BackupOptions extends CommonOptions {
  readonly wait?: true;
}

export function addRemoteBackup(remote: Command): void {
  const command = remote
    .command("backup <name>")
    .summary("back up the metadata to a remote now")
    .description(
      "Writes an encrypted backup of the metadata to the remote, reads it back, and says what a restore would bring back.",
    )
    .option("--wait", "first wait until the remote has the current files; exit with 6 if the backup still lacks files");
  clusterCommand(command, { "--wait": "always" }).run(backUp);
}

async function backUp(session: Session, name: string, { wait }: BackupOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts, locale } = output.texts;
  const operator = session.operator();
  const made = await (wait ? completeBackup(session, name) : operator.remotes.backUp(name, { signal }));
  output.result(made, texts.backedUp(made.name, timeText(made.at), sizeText(made.bytes, locale)));
  if (made.encryptionKey !== undefined) output.note(texts.backupNeedsKey(made.encryptionKey));
  // Without --wait, the exit code says only whether the backup was written.
  const status = operator.cluster({ signal });
  const backup = (await (wait ? status : status.catch(() => undefined)))?.backup;
  if (backup === undefined) return;
  if (wait) return requireComplete(session, backup);
  output.note(answerOf(session, backup));
  if (backup.missing.waiting > 0) output.note(texts.waitHint(made.name));
}

/** @throws {DepositoProblem} if the store fails. @throws {CommandError} `unavailable` if files are still missing there */
export async function followBackup(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts } = output.texts;
  const { encryptionKey } = await completeBackup(session, name);
  if (encryptionKey !== undefined) output.note(texts.backupNeedsKey(encryptionKey));
  const { backup } = await session.operator().cluster({ signal });
  if (backup === undefined || backup.reason === "pending") return output.note(texts.backupGoesOn);
  requireComplete(session, backup);
}

async function completeBackup(session: Session, name: string) {
  const { output, signal } = session;
  const transfer = (await output.openProgress(1, undefined)).start(name);
  const made = await session.operator().remotes.completeBackup(name, {
    signal,
    onProgress({ files, totalFiles, bytes, totalBytes }) {
      transfer.update(bytes, totalBytes);
      transfer.phase(output.texts.remotes.uploaded(files, totalFiles));
    },
  });
  output.closeProgress();
  return made;
}

function requireComplete(session: Session, backup: BackupStatusJson): void {
  const answer = answerOf(session, backup);
  // Files in folders that opt out are reported, but they were not asked for.
  if (backup.reason !== undefined || backup.missing.waiting + backup.missing.unavailable > 0)
    throw new CommandError("unavailable", answer, session.output.texts.remotes.backupGoesOn);
  session.output.note(answer);
}

function answerOf({ output }: Session, backup: BackupStatusJson): string {
  const { headline, details } = backupText(backup, output.texts.backupStatus, timeWithSeconds);
  return `${headline}. ${details}`.trim();
}
