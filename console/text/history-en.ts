/** English UI strings for the trash, time travel and earlier versions. Part of `en.ts`. */

import { count } from "../format.ts";

const files = (number: number) => (number === 1 ? "1 file" : `${count(number)} files`);

export const historyEn = {
  versions: {
    from: (time: string) => `Version of ${time}`,
    view: (time: string) => `View the version of ${time}`,
    older: "Show older versions",
    more: (rows: number) => `Show more (${count(rows)} left)`,
    noDocument: "Download this version to open it.",
    retention: {
      kept: (period: string) => `Deleted and replaced files are kept for ${period}.`,
      keptUpTo: (period: string) => `Deleted and replaced files are kept for up to ${period}.`,
      varies: "Each folder's rules decide how long it keeps deleted and replaced files.",
      answer: (kept: string) => `Earlier versions of each file: ${kept.toLowerCase()}.`,
      none: "No rule keeps this folder's deleted or replaced files. What you delete from now on does not go to the trash.",
      some: "Only some of the folders here keep deleted and replaced files.",
      all: (period: string) => `Every folder here keeps deleted and replaced files for at least ${period}.`,
      expiry: (period: string) => `A rule deletes files here after ${period}, restored ones too.`,
      exceptions: "Some subfolders have their own rule.",
      enable: "Keep deleted files",
      change: "Change",
    },
  },
  trash: {
    title: "Trash",
    search: "Search deleted files",
    noMatch: "Nothing in the trash matches.",
    empty: "No deleted files here.",
    truncated: (shown: number) =>
      `Only the first ${count(shown)} deleted files are shown and acted on. For the others, open the trash of a subfolder.`,
    sum: (number: number, size: string) => `${files(number)}, ${size}`,
    deleted: "Deleted",
    deletedBy: "Deleted by",
    severalDeleters: "Several",
    expires: "Expires",
    afterNewer: (newest: number) => `After ${count(newest)} newer ${newest === 1 ? "version" : "versions"}`,
    notBefore: "not before",
    atLatest: "at the latest",
    never: "Never",
    locked: "locked",
    purge: "Delete permanently",
    purgeTitle: (number: number, size: string) => `Permanently delete ${files(number)} (${size})?`,
    purgeDetail: "All earlier versions are deleted too, unless they are locked. This cannot be undone.",
    done: {
      restore: (done: number, all: number) => `${count(done)} of ${count(all)} restored`,
      purge: (done: number, all: number) => `${count(done)} of ${count(all)} permanently deleted`,
    },
    noDeletedMatch: "No deleted file matches.",
    replaced: {
      title: "Replaced files",
      detail:
        "Earlier content, and deleted files whose name was used again. Each is restored as a copy with its date in the name, so the present file stays.",
      truncated: (shown: number) =>
        `Only the first ${count(shown)} versions were read. For the others, open the trash of a subfolder.`,
      all: "Select every replaced file",
      ended: "What happened",
      how: { replaced: "Replaced", deleted: "Deleted" },
      restore: "Restore a copy",
      copies: "Restored copies",
      purge: "Delete these versions",
      purgeDetail: "Only the selected versions are deleted, and the present files stay. This cannot be undone.",
    },
    skipped: "Skipped files",
    reasons: {
      taken: "a newer file has taken this name. The deleted one is now under Replaced files",
      gone: "no longer in the trash",
      locked: (until: string) => `a version is locked until ${until}`,
      held: "a version is under a legal hold, which must be ended first",
    },
  },
  fromBackup: {
    missing: "Is a file missing?",
    open: "Look in the backup",
    askAdministrator: "Is a file missing? If the server has a backup, an administrator can look there.",
    matches: {
      title: "Only in the backup",
      lastPoint: "Last backed up",
      searching: "Searching the backup…",
      none: "No other deleted file in the backup matches.",
      upTo: (name: string) => `The backup was searched up to ${name}.`,
      more: "Search further",
      restore: (name: string) => `Restore ${name}`,
      lost: "Content lost",
      mayBeDamaged: "May be damaged in this backup.",
      intact: (time: string) => `The backup of ${time} has it with no known damage, perhaps with older content.`,
      damaged: (points: number) => `Damaged recovery points that could not be searched: ${count(points)}.`,
      unknown: (points: number) =>
        `Recovery points that this server does not know, and cannot search: ${count(points)}. “deposito remote points” lists them, and “deposito export” saves their files.`,
    },
    source: "Source",
    history: "Trash and S3 versions",
    point: (time: string) => `Backup of ${time}`,
    noPreview: "To open a file from the backup, restore it first.",
    notInPoint: "This backup has no files in this folder. Choose another time under Source.",
    title: (time: string) => `Restore from the backup of ${time}?`,
    detail: "Earlier versions are not restored. A bucket that exists keeps today's settings and rights.",
    into: "Into another folder (optional, such as restored/)",
    keepAdded: "Keep files that were added later",
    nothing: "No file would change.",
    settingsRestored: (bucket: string, settings: string) => `Settings that return with ${bucket}: ${settings}.`,
    settingsOmitted: (bucket: string, settings: string) => `Settings of ${bucket} that do not return: ${settings}.`,
    unguarded: (bucket: string) => `The denials in the policy of ${bucket} do not cover the files' new names.`,
    size: (size: string) => `Size to restore: ${size}`,
    accept: { destroyed: "Destroy the newer content.", published: "Make the files public." },
    progress: (done: number, total: number, size: string) => `${count(done)} of ${files(total)} done (${size})`,
    stop: "Stop",
    stopped: "Stopped. The files restored so far stay. Choose Restore to continue.",
    planned: {
      destroyed: (number: number) => `The newer content of ${files(number)} will be destroyed permanently`,
      published: (number: number) => `Everyone will be able to read ${files(number)}`,
    },
    done: {
      destroyed: (number: number) => `The newer content of ${files(number)} was destroyed`,
      published: (number: number) => `Everyone can now read ${files(number)}`,
    },
    left: {
      refused: (number: number) => `${files(number)} skipped because of a denial or an invalid name`,
      unconfirmed: (number: number) =>
        `${files(number)} skipped because of a change since the preview. Restore again to confirm`,
    },
    doubtful: (number: number) => `Of these, ${files(number)} may be damaged in this backup, and may not come back`,
    lost: (number: number) => `${files(number)} cannot be restored: the backup lacks the content, or no key opens it`,
  },
  past: {
    title: "Time travel",
    asOf: "As it was on",
    go: "Show",
    ages: { hour: "An hour ago", day: "A day ago", week: "A week ago" },
    leave: "Back to the present",
    future: "This time is in the future, so the folder is shown as it is at present.",
    gap: (since: string) =>
      `The history does not reach back that far: it is complete only since ${since}. Files that were deleted before then may be missing here.`,
    gapNote: "The history is incomplete for this time, so files may be missing afterwards.",
    truncated: (shown: number) =>
      `Only the first ${count(shown)} entries are shown. Open a subfolder to see the others.`,
    empty: "This folder had no files at that time.",
    noTrace: "The history shows no files from that time.",
    comparing: "Comparing with the present…",
    summary: (changes: string, hasGap: boolean): string => {
      if (changes !== "") return `Since then: ${changes}`;
      return hasGap ? "No changes are known." : "Nothing has changed since then.";
    },
    onlyChanges: "Only changes",
    since: "Since then",
    changes: {
      added: "Added",
      changed: "Changed",
      deleted: "Deleted",
      lost: "Content not kept",
      unknown: "Earlier state unknown",
    },
    movedFrom: (name: string) => `Moved here from ${name}`,
    nameTaken: "; another file has this name",
    tally: {
      added: (number: number) => `${count(number)} added`,
      changed: (number: number) => `${count(number)} changed`,
      deleted: (number: number) => `${count(number)} deleted`,
      moved: (number: number) => `${count(number)} moved`,
      lost: (number: number) => `${count(number)} not kept`,
      unknown: (number: number) => `${count(number)} unknown`,
    },
    restoreAll: "Restore all",
    restoreSome: (rows: number) => `Restore ${count(rows)} selected`,
    restoreTitle: (time: string) => `Restore to ${time}?`,
    restoreDetail: "Files that this replaces or removes stay as earlier versions, so you can undo it.",
    nothingToRestore: "Nothing here can be restored to that time.",
    movedNote: "A moved file is copied back, and also stays under its new name unless you select that too.",
    planned: {
      reverted: (number: number) => `${files(number)} will be restored`,
      deleted: (number: number) => `${files(number)} added or renamed since then will be removed`,
      lost: (number: number) =>
        `${files(number)} cannot be restored: the history lacks the old content or would not keep the present one`,
      busy: (number: number) => `${files(number)} will be skipped`,
    },
    done: {
      reverted: (number: number) => `${files(number)} restored`,
      deleted: (number: number) => `${files(number)} removed`,
      lost: (number: number) => `${files(number)} could not be restored`,
      busy: (number: number) => `${files(number)} skipped because of a concurrent change`,
    },
    beforeRestore: "To undo this, go to the time before the restore",
  },
};

export type HistoryText = typeof historyEn;
