/**
 * The one list of actions on files and folders. The context menu and the selection tray both show it, and the tray's
 * buttons carry the keyboard shortcuts.
 */

import { effect, signal } from "@preact/signals";
import { suggestBucketName } from "../../../client/base/bucket-names.ts";
import { isBucketFolder } from "../../../client/operations/bucket-move.ts";
import type { IconName } from "../../components/icon.tsx";
import { may, mayLink } from "../../state/access/own-key.ts";
import { isBatchRunning, promotedFolders } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { moveEntries, newNames, planRulesMove, warningsOf } from "../../state/files/move.ts";
import { baseNameOf, parentOf } from "../../state/files/names.ts";
import { mayAddTo, mayMoveAway, mayWithin } from "../../state/files/own-folders.ts";
import { folder } from "../../state/route.ts";
import { readSettings } from "../../state/rules/rules.ts";
import { owner } from "../../state/session.ts";
import { download, downloads, zipKey } from "../../state/transfers/downloads.ts";
import { downloadZip } from "../../state/transfers/zip-download.ts";
import type { Text } from "../../text/en.ts";

/** The commands that ask before they act. `CommandDialog` shows their dialogs. */
type DialogId =
  "new-folder" | "share" | "view-link" | "upload-link" | "settings" | "rename" | "move" | "copy" | "keep" | "remove";

export interface Command {
  readonly id: "download" | DialogId;
  readonly label: (text: Text) => string;
  readonly icon: IconName;
  /** The shortcut, as a value of `KeyboardEvent.key`. */
  readonly key?: string;
  readonly isDestructive?: boolean;
  readonly appliesTo: (entries: readonly Entry[]) => boolean;
  readonly run: (entries: readonly Entry[]) => void;
}

interface PendingCommand {
  readonly id: DialogId;
  /** As they were when the user chose the command. */
  readonly entries: readonly Entry[];
  /** The folder that the entries were dropped on. */
  readonly destination?: string;
  /** The name that a rename starts with. */
  readonly suggestion?: string;
}

/** The command whose dialog is open. */
export const pendingCommand = signal<PendingCommand | undefined>(undefined);

effect(() => {
  void [folder.value, owner.value];
  pendingCommand.value = undefined;
});

function withDialog(id: DialogId): Pick<Command, "id" | "run"> {
  return {
    id,
    run: (entries) => {
      pendingCommand.value = { id, entries };
    },
  };
}

/** Only one batch runs at a time. */
function canChange(isAllowed: (name: string) => boolean): Command["appliesTo"] {
  return (entries) => entries.length > 0 && !isBatchRunning.value && entries.every(({ name }) => isAllowed(name));
}

export const canRename = canChange((name) => mayMoveAway(name) && mayAddTo(parentOf(name)));

/** Offers to give a top-level folder a name that S3 lists. */
export function renameForS3(entry: Entry): void {
  pendingCommand.value = { id: "rename", entries: [entry], suggestion: suggestBucketName(baseNameOf(entry.name)) };
}

function isOneFile(entries: readonly Entry[]): boolean {
  return entries.length === 1 && entries[0]?.type === "file";
}

function isOneFolder(entries: readonly Entry[]): boolean {
  return entries.length === 1 && !isOneFile(entries);
}

/** Returns the key of these entries' download in `downloads`. One file arrives as itself, anything else as an archive. */
export function downloadKeyOf(entries: readonly Entry[]): string {
  return isOneFile(entries) ? (entries[0] as Entry).name : zipKey;
}

/** Acts on the open folder, so it applies when nothing is selected. The toolbar's button carries its shortcut. */
export const newFolder: Command = {
  ...withDialog("new-folder"),
  label: ({ actions }) => (folder.value === "" ? actions.buckets.create : actions.newFolder.title),
  icon: "new-folder",
  key: "n",
  appliesTo: (entries) => entries.length === 0 && mayAddTo(folder.value ?? ""),
};

const commands: readonly Command[] = [
  newFolder,
  {
    id: "download",
    label: ({ file }) => file.download,
    icon: "download",
    appliesTo: (entries) => entries.length > 0 && entries.every(({ name }) => mayWithin("get", name)),
    run: (entries) => {
      const key = downloadKeyOf(entries);
      const state = downloads.value.get(key);
      if (state !== undefined && "share" in state) return;
      void (key === zipKey ? downloadZip(entries, folder.value ?? "") : download(key));
    },
  },
  {
    ...withDialog("share"),
    label: ({ file }) => file.share,
    icon: "link",
    appliesTo: (entries) => isOneFile(entries) && entries.every(({ name }) => may("get", name)),
  },
  {
    ...withDialog("view-link"),
    label: ({ folderLinks }) => folderLinks.view.open,
    icon: "link",
    appliesTo: (entries) => isOneFolder(entries) && entries.every(({ name }) => mayLink("view", name)),
  },
  {
    ...withDialog("upload-link"),
    label: ({ folderLinks }) => folderLinks.upload.open,
    icon: "upload",
    appliesTo: (entries) => isOneFolder(entries) && entries.every(({ name }) => mayLink("upload", name)),
  },
  {
    ...withDialog("settings"),
    label: ({ rules }) => rules.settings,
    icon: "settings",
    appliesTo: isOneFolder,
  },
  {
    ...withDialog("rename"),
    label: ({ selection }) => selection.rename,
    icon: "rename",
    key: "F2",
    appliesTo: (entries) => entries.length === 1 && canRename(entries),
  },
  {
    ...withDialog("move"),
    label: ({ selection }) => selection.move,
    icon: "move",
    key: "m",
    appliesTo: canChange(mayMoveAway),
  },
  {
    ...withDialog("copy"),
    label: ({ selection }) => selection.copy,
    icon: "copy",
    key: "c",
    appliesTo: canChange((name) => may("get", name) && mayWithin("add", "")),
  },
  {
    ...withDialog("keep"),
    label: ({ selection }) => selection.keep,
    icon: "replicas",
    appliesTo: canChange((name) => may("put", name)),
  },
  {
    ...withDialog("remove"),
    label: ({ file }) => file.delete,
    icon: "trash",
    key: "Delete",
    isDestructive: true,
    appliesTo: canChange((name) => may("delete", name)),
  },
];

/** Moves dragged entries at once, unless there is something to warn of or ask: a drop can be a slip of the hand. */
export async function dropEntries(entries: readonly Entry[], destination: string): Promise<void> {
  const names = newNames(entries, destination);
  await readSettings([...names].flat());
  const movesBucket = [...names.keys()].some(isBucketFolder);
  if (!movesBucket && warningsOf(names).length + promotedFolders(names).length === 0) {
    const { reasons } = await planRulesMove(names);
    if (reasons.length === 0) return await moveEntries(entries, destination);
  }
  pendingCommand.value = { id: "move", entries, destination };
}

/** Returns the commands that apply to these entries, in display order. */
export function commandsFor(entries: readonly Entry[]): readonly Command[] {
  return commands.filter(({ appliesTo }) => appliesTo(entries));
}
