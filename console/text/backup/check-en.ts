/** The English strings of the backup's check. */

import { counted } from "../../format.ts";

export const checkBackupEn = {
  start: "Check backup",
  stop: "Stop the check",
  help: "Reads the whole backup. A provider may charge for the download.",
  running: "Checking the backup. Keep this tab open.",
  progress: (read: string, total: string) => `${read} of about ${total} read.`,
  verdicts: {
    passed: (time: string) => `The check of ${time} found no damage.`,
    damaged: (time: string) => `The check of ${time} found damage.`,
    unfinished: (time: string) => `The check of ${time} has not finished.`,
    incomplete: (time: string) => `The check of ${time} could not read everything.`,
    empty: (time: string) => `The check of ${time} found no recovery point to restore from.`,
  },
  read: (files: number, size: string, points: number) =>
    `It read ${counted(files, "file")} (${size}) and ${counted(points, "recovery point")}.`,
  unfinished:
    "The rest is unchecked. A check ends when it fails or is stopped, and when its tab is closed or reloaded.",
  damagedFiles: (files: number) =>
    `${counted(files, "file was", "files were")} damaged or missing in the backup. The server copies again those that it still has. Check again afterwards.`,
  damagedPoints:
    "Parts of recovery points were damaged or missing. Choose “Back up now”. To see which points are left:",
  lost: (files: number, points: number) =>
    `${counted(files, "file")} cannot come back from ${counted(points, "recovery point")}.`,
  suchAs: (names: string) => `Affected: ${names}.`,
  toName: "For the names and times:",
  skipped: (other: string) =>
    `Backups on ${other} could not be read, so the files that only they need were not checked. To see why:`,
};
