/**
 * Checks where a download may write. File names come from the cluster and are untrusted, so a path must not escape the
 * target folder, not even through a symbolic link.
 */

import { lstatSync, realpathSync, type Stats, statSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { CommandError } from "../errors/command-error.ts";
import type { IsExcluded } from "../fs/walk-folder.ts";
import { isWithin } from "../profile/app-paths.ts";

/** A local folder that receives downloads. Anyone with a key may have chosen the names of these files. */
export interface TargetFolder {
  /** The path as the user gave it. The folder itself may be a symbolic link. */
  readonly folder: string;
  /** Which symbolic links below the folder are followed: those that stay `inside` it, `all`, or `none`. */
  readonly links: "inside" | "all" | "none";
  readonly isExcluded?: IsExcluded | undefined;
}

/** `named`: the user gave the exact path of the file, which may be a symbolic link, a pipe or a device. */
export type DownloadTarget = TargetFolder | "named";

class UnfollowedLink extends CommandError {
  readonly link: string;

  constructor(link: string) {
    const hint = "remove the link, or use --copy-links to write through it";
    super("conflict", `${link} is a symbolic link and is not followed`, hint);
    this.link = link;
  }
}

/** The symbolic links that a command has reported as failures. Each is reported once, however many files it blocks. */
export class ReportedLinks {
  readonly #paths = new Set<string>();

  add(path: string): void {
    this.#paths.add(resolve(path));
  }

  /** Runs `write` and rethrows its error, unless the error is about a link that was already reported. */
  async reportOnce(write: () => Promise<void>): Promise<void> {
    try {
      await write();
    } catch (error) {
      if (error instanceof UnfollowedLink) {
        if (this.#paths.has(resolve(error.link))) return;
        this.add(error.link);
      }
      throw error;
    }
  }
}

/**
 * Checks that a download may create, replace or change `path`. `retrieveFile` calls it for every file.
 * @throws {CommandError} `conflict` if the path resolves outside the target, to an excluded path, or to a pipe or a
 * device
 */
export function requireWritable(target: DownloadTarget, path: string): void {
  if (target === "named") return;
  const { folder, isExcluded } = target;
  if (!isWithin(resolve(folder), resolve(path))) throw new CommandError("conflict", `${path} is outside ${folder}`);
  const root = realPathOf(folder);
  if (root === undefined) return; // the folder does not exist yet, so it contains no links
  const { real, existing } = resolveLinks(target, root, path);
  const isFolder = existing?.isDirectory() === true;
  if (existing !== undefined && !isFolder && !existing.isFile())
    throw new CommandError(
      "conflict",
      `${path} is not a regular file`,
      "use deposito get --output to write to a pipe or a device",
    );
  if (isExcluded === undefined || !isWithin(root, real)) return;
  const relativePath = relative(root, real).replaceAll(sep, "/");
  if (!isExcluded(isFolder ? `${relativePath}/` : relativePath)) return;
  const isDirect = real === join(root, relative(folder, path));
  const reason = isDirect ? `${path} is excluded` : `${path} resolves to ${relativePath}, which is excluded`;
  throw new CommandError("conflict", reason, "move it out of the way, or exclude this name too");
}

/**
 * Returns the real path that a write to `path` would reach, and the stats of the entry at that path.
 * @throws {CommandError} for a link that the target does not follow
 */
function resolveLinks(
  { folder, links }: TargetFolder,
  root: string,
  path: string,
): { readonly real: string; readonly existing: Stats | undefined } {
  const parts = relative(folder, path).split(sep);
  let real = root;
  let existing: Stats | undefined = statSync(root);
  for (const [index, part] of parts.entries()) {
    const next = join(real, part);
    const entry: Stats | undefined = existing?.isDirectory() ? lstatSync(next, { throwIfNoEntry: false }) : undefined;
    // Resolve regular entries too: on a case-insensitive disk, `.ENV` resolves to `.env`.
    const resolved = entry && realPathOf(next);
    const isFollowed = links === "all" || (links === "inside" && resolved !== undefined && isWithin(root, resolved));
    const isLink: boolean = entry?.isSymbolicLink() === true;
    if (isLink && !isFollowed) throw new UnfollowedLink(join(folder, ...parts.slice(0, index + 1)));
    real = resolved ?? next;
    existing = isLink ? statSync(real, { throwIfNoEntry: false }) : entry;
  }
  return { real, existing };
}

/** Returns the path with all symbolic links resolved, or undefined if it cannot be resolved. */
export function realPathOf(path: string): string | undefined {
  try {
    return realpathSync.native(path);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (["ENOENT", "ENOTDIR", "ELOOP"].includes(code)) return undefined;
    return realpathSync(path); // some virtual drives of Windows lack the native call
  }
}
