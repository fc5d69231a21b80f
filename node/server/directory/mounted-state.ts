/**
 * `DIR/.deposito` may be a mount point, or a link to another disk. Without that disk the directory looks new, or shows
 * an older store that the mount has hidden. So a note in `DIR` says that the store is elsewhere. An empty note says
 * nothing: root makes one for a user who may not write to `DIR`.
 */

import * as fs from "node:fs";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { readMounts } from "../../storage/system/mounts.ts";
import { refusal } from "../refusal.ts";
import type { ServerLayout } from "./server-directory.ts";

const noteText = "deposito keeps its data on another disk, at .deposito. It does not start without that disk.\n";

/** Whether `.deposito` is a mount point or a symbolic link, and so cannot be renamed with its contents. */
export function isStateElsewhere({ root, state }: ServerLayout): boolean {
  const stats = fs.lstatSync(state, { throwIfNoEntry: false });
  if (stats === undefined) return false;
  return stats.isSymbolicLink() || stats.dev !== fs.statSync(root).dev || isListedMount(fs.realpathSync(state));
}

/** Two volumes of a container are often folders of one file system. */
function isListedMount(path: string): boolean {
  return readMounts().some((mount) => mount.path === path);
}

/** The names in `.deposito`, without the file system's own. */
export function stateEntries({ state }: ServerLayout): readonly string[] {
  return fs.existsSync(state) ? fs.readdirSync(state).filter((name) => name !== "lost+found") : [];
}

function hasNote({ mountNote }: ServerLayout): boolean {
  return (fs.lstatSync(mountNote, { throwIfNoEntry: false })?.size ?? 0) > 0;
}

/** @throws {DepositoError} `config-invalid` if the store was on another disk, and is not there now. */
export function requireMountedState(layout: ServerLayout): void {
  // A container also shows the host's bare mount point as a mount.
  if (!hasNote(layout) || (isStateElsewhere(layout) && stateEntries(layout).length > 0)) return;
  throw refusal(
    `this server's data is on another disk, which is not mounted at ${layout.state}. Nothing was changed. Mount it. ` +
      `If you have moved the data into ${layout.root} or given it up, run rm ${shellQuote(layout.mountNote)}`,
  );
}

/** Writes the note if `.deposito` is elsewhere. Call it once the manifest is stored. Returns warnings. */
export function noteMountedState(layout: ServerLayout): readonly string[] {
  if (!isStateElsewhere(layout)) return [];
  const { state, mountNote } = layout;
  const warnings = fs.lstatSync(state).isSymbolicLink()
    ? [
        `${state} is a symbolic link, so commands such as status and import --remove-minio do not find this server. ` +
          "Replace the link with a folder, and use mount --bind",
      ]
    : [];
  try {
    if (!hasNote(layout)) writeNote(layout, noteText);
    return warnings;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return [
      ...warnings,
      `${mountNote} cannot be written (${code}), so a start without the disk at ${state} would create a new store. ` +
        "Add --existing to prevent that",
    ];
  }
}

export function clearMountNote(layout: ServerLayout): void {
  if (hasNote(layout)) writeNote(layout, "");
}

/** For root, before it becomes the server's user. A failure is left to `noteMountedState`, which warns. */
export function giveMountNote(
  layout: ServerLayout,
  { uid, gid }: { readonly uid: number; readonly gid: number },
): void {
  try {
    if (!isStateElsewhere(layout)) return;
    const descriptor = fs.openSync(layout.mountNote, "wx");
    fs.fchownSync(descriptor, uid, gid);
    fs.closeSync(descriptor);
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
  }
}

/** In place, because the user may own only the file. Root must not follow a link that the user has planted. */
function writeNote({ mountNote }: ServerLayout, text: string): void {
  const { O_WRONLY, O_CREAT, O_TRUNC, O_NOFOLLOW } = fs.constants;
  const descriptor = fs.openSync(mountNote, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW);
  try {
    fs.writeSync(descriptor, text);
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
