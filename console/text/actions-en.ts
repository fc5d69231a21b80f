/** English UI strings for creating folders, the folder picker and batched uploads. Part of `en.ts`. */

import { count } from "../format.ts";

const folders = (number: number) => (number === 1 ? "1 folder" : `${count(number)} folders`);

export const actionsEn = {
  newFolder: {
    title: "New folder",
    detail: (parent: string) => `The folder will be created in ${parent}.`,
    name: "Folder name",
    create: "Create",
    exists: "A folder with this name already exists. Choose another name.",
  },
  showInFolder: "Show in folder",
  locks: {
    until: (time: string) => `Locked until ${time}`,
    held: "Locked by a legal hold",
    refused: "Not changed, because they are locked:",
  },
  bucketsStay: {
    remove:
      "These buckets stay, because they have S3 versions, new files, or rules that the files in their trash need, or because you may not delete them:",
    move: "These buckets are empty, but stay with their S3 settings. Delete them if no program needs them:",
  },
  buckets: {
    create: "New bucket",
    detail: "A bucket holds files and folders. S3 programs can use it too.",
    name: "Bucket name",
    unlisted: "Not in S3",
    nameRule:
      "S3 programs list a bucket only if its name has 3 to 63 lower-case letters, digits, dots or hyphens, with a letter or digit at each end.",
    use: (name: string) => `Use ${name}`,
    renameDetail: "The files keep their earlier versions. Files that are in the trash stay there under the old name.",
    merge: "Merge into the existing folder, without replacing its files",
    keep: (period: string) => `Keep deleted and replaced files for ${period}`,
    noTrash: "It will have no trash, because you may not change rules.",
    uploadTitle: (number: number) => (number === 1 ? "Upload a new folder" : `Upload ${count(number)} new folders`),
    uploadDetail: "This upload creates at the top level:",
    turnOn: (where: string, period: string) =>
      `First turn on the trash for ${where}, to keep deleted and replaced files for ${period}`,
    everywhere: "all files and all buckets",
    willBeKept: "You will be able to restore these:",
    replaceTitle: (files: number) => (files === 1 ? "Replace 1 file?" : `Replace ${count(files)} files?`),
    replaceDetail: "There is no trash for these files, so their present content will be lost. This cannot be undone.",
    nothingLost: "No files will be lost.",
    deleted:
      "A bucket is deleted with its settings and its links. Restoring its files brings back its trash, protections, replica counts and quota, but not its links, public access, expiry or remote.",
    staysForRules: "A bucket with rules of its own stays, with its settings, if its files go to the trash.",
  },
  invalidName: "A name cannot be “.” or “..”, or contain “/”.",
  moveWarnings: {
    becomesPublic: "The destination is public, so anyone will be able to read these files.",
    mayBecomePublic: "Part of the destination is public, so anyone may be able to read these files.",
    becomesListed: "Anyone can list the destination, and will see the names of these files.",
    stopsBeingPublic: "These files will stop being public, so their public links will no longer work.",
    mayStopBeingPublic: "Some of these files may stop being public, and their public links will no longer work.",
  },
  rulesStay: {
    "restricted-key": "The folder's rules stay with the old name, because this key may not change rules.",
    "destination-has-files": "The folder's rules stay with the old name, because the destination already has files.",
    "destination-has-rules": "The folder's rules stay with the old name, because the destination has rules of its own.",
    "source-has-files": "The old name keeps the folder's rules too, because files or unfinished uploads remain there.",
    "source-has-versions": "The old name keeps the folder's rules too, so that the S3 versions there still expire.",
    "too-many-rules":
      "The folder's rules stay with the old name, because a second set would exceed the limit on rules.",
    "s3-settings":
      "S3 versioning, locks, policies, default encryption and lifecycle configurations belong to a bucket, and stay with the old name.",
  },
  picker: {
    title: "Choose a folder",
    path: "Path of the destination",
    subfolders: (folder: string) => `Folders in ${folder}`,
    filter: "Filter folders",
    none: "No folders here.",
    truncated: (shown: number) => `Showing the first ${count(shown)}. Use the filter to find others.`,
    copyHere: "Copy here",
    numbered: (name: string) => `A copy beside its original gets a number: ${name}`,
    moveHere: "Move here",
    detail: "Open the destination folder. Existing files with the same name will not be replaced.",
  },
  /** For a selection that has folders but no files. */
  onlyFolders: {
    selected: (number: number) => `${folders(number)} selected`,
    deleteTitle: (number: number) => `Delete ${folders(number)}?`,
    copyTitle: (number: number) => `Copy ${folders(number)}`,
    moveTitle: (number: number) => `Move ${folders(number)}`,
  },
  emptyFolders: (number: number) => (number === 1 ? "1 empty folder" : `${count(number)} empty folders`),
  batched: "uploading",
  unreadable: "The file cannot be read. It may have been changed or deleted after you chose it. Choose it again.",
};

export type ActionsText = typeof actionsEn;
