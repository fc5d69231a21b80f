/** The English strings of the backup's check. */

import { counted } from "../../format.ts";

export const checkBackupEn = {
  start: "Check backup",
  stop: "Stop the check",
  help: "Reads the whole backup, and each mirror. A provider may charge for the download.",
  running: "Checking the backup. Keep this tab open.",
  progress: (read: string, total: string) => `${read} of about ${total} read.`,
  verdicts: {
    passed: (time: string) => `The check of ${time} found no damage.`,
    damaged: (time: string) => `The check of ${time} found damage.`,
    other: (time: string) => `The check of ${time} found a recovery point that this server does not know.`,
    unfinished: (time: string) => `The check of ${time} has not finished.`,
    incomplete: (time: string) => `The check of ${time} could not read everything.`,
    empty: (time: string) => `The check of ${time} found a store without a recovery point to restore from.`,
  },
  read: (name: string, files: number, size: string, points: number) =>
    `${name}: read ${counted(files, "file")} (${size}) and ${counted(points, "recovery point")}.`,
  readPart: (name: string, files: number, size: string) =>
    `${name}: not read to the end, only ${counted(files, "file")} (${size}).`,
  noPoint: (name: string) => `${name} has no recovery point that counts.`,
  unfinished:
    "The rest is unchecked. A check ends when it fails or is stopped, and when its tab is closed or reloaded.",
  damage: (name: string, files: number, points: number) =>
    `On ${name}, the damage affected ${counted(files, "current file")} and ${counted(points, "recovery point")}. The server repairs what it has another copy of.`,
  lost: (files: number, points: number) =>
    `${counted(files, "file")} cannot come back from ${counted(points, "recovery point")}.`,
  suchAs: (names: string) => `Affected: ${names}.`,
  otherPoint: (name: string, time: string) =>
    `A restore from ${name} would take the point of ${time}, which is not the one that the status names.`,
  nextStep: "To see what is left, and how to end it:",
  skipped: (other: string) =>
    `Backups on ${other} could not be read, so the files that only they need were not checked. To see why:`,
};
