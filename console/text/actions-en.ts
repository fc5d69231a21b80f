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
  bucketsStay:
    "These folders are empty, but stay because they have settings or are S3 buckets. Reset their settings, or remove them with an S3 tool, such as aws s3 rb:",
  invalidName: "A name cannot be “.” or “..”, or contain “/”.",
  moveWarnings: {
    becomesPublic: "The destination is public, so anyone will be able to read these files.",
    mayBecomePublic: "Part of the destination is public, so anyone may be able to read these files.",
    becomesListed: "Anyone can list the destination, and will see the names of these files.",
    stopsBeingPublic: "These files will stop being public, so their public links will no longer work.",
    mayStopBeingPublic: "Some of these files may stop being public, and their public links will no longer work.",
    publicationStays:
      "A publication does not move with its folder. It stays with the old name, and applies to any files stored there later. The Rules page lists it.",
  },
  rulesStay: {
    "restricted-key": "The folder's rules stay with the old name, because this key may not change rules.",
    "destination-has-files": "The folder's rules stay with the old name, because the destination already has files.",
    "destination-has-rules": "The folder's rules stay with the old name, because the destination has rules of its own.",
    "old-node": "The folder's rules stay with the old name, because this node is too old to move them.",
    "source-has-files": "The old name keeps the folder's rules too, because files or unfinished uploads remain there.",
    "old-level":
      "The old name keeps the folder's rules too. Until the cluster's upgrade is finished, removing them could delete earlier versions.",
    "source-has-versions": "The old name keeps the folder's rules too, so that the S3 versions there still expire.",
    "too-many-rules":
      "The folder's rules stay with the old name, because a second set would exceed the limit on rules.",
    "s3-settings": "S3 versioning, locks and lifecycle configurations belong to a bucket, and stay with the old name.",
  },
  picker: {
    title: "Choose a folder",
    browse: "Browse",
    choose: "Choose",
    path: "Path of the destination",
    subfolders: (folder: string) => `Folders in ${folder}`,
    filter: "Filter folders",
    none: "No folders here.",
    truncated: (shown: number) => `Showing the first ${count(shown)}. Use the filter to find others.`,
    moveHere: "Move here",
    detail: "Open the destination folder. Existing files with the same name will not be replaced.",
  },
  /** For a selection that has folders but no files. */
  onlyFolders: {
    selected: (number: number) => `${folders(number)} selected`,
    deleteTitle: (number: number) => `Delete ${folders(number)}?`,
    moveTitle: (number: number) => `Move ${folders(number)}`,
  },
  emptyFolders: (number: number) => (number === 1 ? "1 empty folder" : `${count(number)} empty folders`),
  batched: "uploading",
  unreadable: "The file cannot be read. It may have been changed or deleted after you chose it. Choose it again.",
};

export type ActionsText = typeof actionsEn;
