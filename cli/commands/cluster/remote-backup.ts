/** The end of `deposito remote add --backup`: shows the first uploads, and then what a restore would bring back. */

import { backupText } from "../../../client/display/backup-status.ts";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";

/** @throws {DepositoProblem} if the store fails. @throws {CommandError} `unavailable` if files are still missing there */
export async function followBackup(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts, backupStatus } = output.texts;
  const transfer = (await output.openProgress(1, undefined)).start(name);
  const { encryptionKey } = await session.operator().remotes.completeBackup(name, {
    signal,
    onProgress({ files, totalFiles, bytes, totalBytes }) {
      transfer.update(bytes, totalBytes);
      transfer.phase(texts.uploaded(files, totalFiles));
    },
  });
  output.closeProgress();
  if (encryptionKey !== undefined) output.note(texts.backupNeedsKey(encryptionKey));
  const { backup } = await session.operator().cluster({ signal });
  if (backup === undefined || backup.reason === "pending") return output.note(texts.backupGoesOn);
  const { headline, details } = backupText(backup, backupStatus, timeWithSeconds);
  const answer = `${headline}. ${details}`.trim();
  // Files in folders that opt out are reported, but they were not asked for.
  if (backup.reason !== undefined || backup.missing.waiting + backup.missing.unavailable > 0)
    throw new CommandError("unavailable", answer, texts.backupGoesOn);
  output.note(answer);
}
