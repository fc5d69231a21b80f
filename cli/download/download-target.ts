import { lstatSync, realpathSync, type Stats, statSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { CommandError } from "../errors/command-error.ts";
import type { IsExcluded } from "../fs/walk-folder.ts";
import { isWithin } from "../profile/app-paths.ts";

/** A folder that receives files under names from the cluster, which anyone with a key may have chosen. */
export interface TargetFolder {
  /** As the user named it; it may be a link itself. */
  readonly folder: string;
  /** Which links below it are followed: those that stay `inside` it, `all`, or `none`. */
  readonly links: "inside" | "all" | "none";
  readonly isExcluded?: IsExcluded | undefined;
}

/** `named`: the user gave the path of this very file, which may be a link, a pipe or a device. */
export type DownloadTarget = TargetFolder | "named";

class UnfollowedLink extends CommandError {
  readonly link: string;

  constructor(link: string) {
    const hint = "remove the link, or let --copy-links write to what it leads to";
    super("conflict", `${link} is a link here, and is not followed`, hint);
    this.link = link;
  }
}

/** The links that a command has reported as failures. Each is reported once, however many files it keeps from being written. */
export class ReportedLinks {
  readonly #paths = new Set<string>();

  add(path: string): void {
    this.#paths.add(resolve(path));
  }

  /** Runs `write`, and passes on what it throws, except the refusal of a link that has been reported. */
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
 * Decides whether a download may create, replace or change `path`. `retrieveFile` calls it for every file.
 * @throws {CommandError} `conflict` if the path leads out of the target, to something excluded, or to a pipe or a device
 */
export function requireWritable(target: DownloadTarget, path: string): void {
  if (target === "named") return;
  const { folder, isExcluded } = target;
  if (!isWithin(resolve(folder), resolve(path))) throw new CommandError("conflict", `${path} is outside ${folder}`);
  const root = realPathOf(folder);
  if (root === undefined) return; // everything below it is still to be created
  const { real, existing } = resolveLinks(target, root, path);
  const isFolder = existing?.isDirectory() === true;
  if (existing !== undefined && !isFolder && !existing.isFile())
    throw new CommandError(
      "conflict",
      `${path} is not a regular file`,
      "deposito get --output writes to a pipe or a device",
    );
  if (isExcluded === undefined || !isWithin(root, real)) return;
  const relativePath = relative(root, real).replaceAll(sep, "/");
  if (!isExcluded(isFolder ? `${relativePath}/` : relativePath)) return;
  const isDirect = real === join(root, relative(folder, path));
  const reason = isDirect ? `${path} is excluded here` : `${path} leads to ${relativePath}, which is excluded`;
  throw new CommandError("conflict", reason, "move it out of the way, or exclude this name too");
}

/** Where a write to `path` ends up, and what exists there. @throws {CommandError} for a link that the target does not follow */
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
    // Also of what is no link: a disk that ignores case has `.ENV` as `.env`.
    const resolved = entry && realPathOf(next);
    const isFollowed = links === "all" || (links === "inside" && resolved !== undefined && isWithin(root, resolved));
    const isLink: boolean = entry?.isSymbolicLink() === true;
    if (isLink && !isFollowed) throw new UnfollowedLink(join(folder, ...parts.slice(0, index + 1)));
    real = resolved ?? next;
    existing = isLink ? statSync(real, { throwIfNoEntry: false }) : entry;
  }
  return { real, existing };
}

/** The path with all links resolved; undefined if it leads nowhere. */
export function realPathOf(path: string): string | undefined {
  try {
    return realpathSync.native(path);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (["ENOENT", "ENOTDIR", "ELOOP"].includes(code)) return undefined;
    return realpathSync(path); // some virtual drives of Windows lack the native call
  }
}
