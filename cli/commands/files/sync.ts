/**
 * `deposito sync`: mirrors a local folder to the cluster, or the reverse. This file defines the options and the order
 * of the steps; `cli/sync/` implements them.
 */

import type { Command } from "commander";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { PartialMark } from "../../../client/wire.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { ReportedLinks } from "../../download/download-target.ts";
import { CommandError } from "../../errors/command-error.ts";
import { copyLinksOption, integerParser } from "../../options/common-options.ts";
import type { OptionScope } from "../../options/option-rules.ts";
import { repeated } from "../../options/right-options.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { emptyPrefixError } from "../../stored-files/list-prefix.ts";
import { detectTimePrecision } from "../../sync/compare-files.ts";
import { downloadDirection } from "../../sync/download.ts";
import { compileExcludes, patternRoot } from "../../sync/exclude-patterns.ts";
import { type FileSelection, listLocalFiles, listRemoteFiles, type SyncPair } from "../../sync/list-files.ts";
import { pairFiles } from "../../sync/pairs.ts";
import { isIntoCluster, parseSyncRoots, type SyncRoots } from "../../sync/sync-roots.ts";
import { SyncRun } from "../../sync/sync-run.ts";
import { uploadDirection } from "../../sync/upload.ts";
import { limitRate, type RateOptions } from "../../transfer/rate-limit.ts";

interface SyncOptions extends CommonOptions, RateOptions, Pick<FileSelection, "copyLinks" | "skipLinks"> {
  readonly exclude: readonly string[];
  readonly update?: boolean;
  readonly delete?: boolean;
  readonly maxDelete?: number;
  readonly dryRun?: boolean;
  readonly allFiles?: boolean;
  readonly checksum?: boolean;
  readonly replicas?: number;
  readonly parallel?: number;
}

const intoCluster: OptionScope = {
  description: "a sync into the cluster",
  includes: ([from = "", to = ""]) => isIntoCluster(from, to) !== false,
};

const intoAllFiles: OptionScope = {
  description: "a sync with / in the cluster",
  includes: ([from = "", to = ""]) => (isIntoCluster(from, to) === true ? to : from) === "/",
};

export function addSync(program: Command): void {
  clusterCommand(
    program
      .command("sync <from> <to>")
      .summary("mirror a local folder to the cluster, or the reverse")
      .description(
        "Copies the files that differ, with their times and permissions. Start the local path with ./ or /:\n" +
          "  deposito sync ./photos photos/     upload\n" +
          "  deposito sync photos/ ./photos     download\n" +
          "  deposito sync / ./all              download all files\n" +
          "A sync goes one way: a file that is newer at the destination stays, and the command fails after it has copied the others.\n" +
          "Files with the same size and time count as unchanged. Files are deleted only with --delete, and never if any file " +
          "could not be read or copied, or if the source folder is empty (for example, because its disk is not mounted).",
      )
      .option("-n, --dry-run", "only show what would be done")
      .option("-u, --update", "skip files that are newer at the destination without an error; does not limit --delete")
      .option("-f, --force", "also replace files that are newer at the destination")
      .option("--delete", "delete destination files that are not in the source")
      .option(
        "--max-delete <count>",
        "with --delete: delete nothing if more than this many files would be deleted",
        integerParser(0),
      )
      .option(
        "--exclude <pattern>",
        "skip matching files and folders, such as '*.{tmp,bak}', cache/ or ./notes; may be repeated",
        repeated(String),
        [],
      )
      .option("--all-files", "confirm that / means all your files in the cluster, as the destination or with --delete")
      .option("-c, --checksum", "compare contents instead of sizes and times")
      .option("-r, --replicas <count>", "the number of replicas of each file", integerParser(1))
      .option(...copyLinksOption)
      .option("--skip-links", "skip all symbolic links", false)
      .option(...limitRate)
      .option("--parallel <count>", "the number of concurrent transfers (default: adaptive)", integerParser(1, 64)),
    {
      "--dry-run": "always",
      "--update": "always",
      "--force": { conflicts: ["--update"] },
      "--delete": "always",
      "--max-delete": { needs: ["--delete"] },
      "--exclude": "always",
      "--all-files": { only: intoAllFiles },
      "--checksum": "always",
      "--replicas": { only: intoCluster },
      "--copy-links": { conflicts: ["--skip-links"] },
      "--skip-links": "always",
      "--limit-rate": "always",
      "--parallel": "always",
    },
  ).run(sync);
}

async function sync(session: Session, from: string, to: string, options: SyncOptions): Promise<void> {
  const roots = parseSyncRoots(from, to, options);
  const { copyLinks, skipLinks, dryRun = false, replicas } = options;
  const keepsNewer = !session.isForced;
  const isExcluded = await compileExcludes(options.exclude, patternRoot(roots));
  const selection: FileSelection = { isExcluded, copyLinks, skipLinks, dryRun };
  const direction = roots.isUpload
    ? uploadDirection(session, roots, { replicas, skipLinks, keepsNewer })
    : downloadDirection(session, roots, { ...selection, keepsNewer });
  const links = new ReportedLinks();
  const locals = await listLocalFiles(session, roots, selection, links);
  const { files: remotes, mark } = await listRemoteFiles(session, roots, selection);
  const pairs = pairFiles(locals, remotes);
  const wanted = pairs.filter((pair) => direction.isSource(pair));
  const extraneous = pairs.filter((pair) => !direction.isSource(pair) && direction.isRemovable(pair));
  const isDeletionRefused = options.delete === true && !isListedWhole(mark, roots, extraneous);
  // The listing is partial if the key may not list every name. That does not matter to an upload without --delete,
  // which sends every local file anyway. If the deletion is refused, the bare mark makes the command fail.
  if (mark.isPartial === true && (!roots.isUpload || options.delete === true))
    session.reportPartial(roots.prefix, isDeletionRefused ? { isPartial: true } : mark, { deletes: roots.isUpload });
  if (wanted.length === 0) return refuseEmpty(session, roots, options, extraneous.length);
  await warnIfCold(
    session,
    options.replicas,
    wanted.map((pair) => direction.nameOf(pair)),
  );
  const precisionMs = detectTimePrecision(locals);
  const needs = Map.groupBy(wanted, (pair) =>
    options.checksum === true ? "bytes" : direction.requiredWork(pair, precisionMs),
  );
  const updated = needs.get("update") ?? []; // only their metadata differs
  const compared = needs.get("bytes") ?? []; // their bytes must be compared, and copied if they differ
  if (isDeletionRefused) session.output.note(session.output.texts.nothingDeleted);
  const removed = options.delete === true && !isDeletionRefused ? deletable(session, extraneous, options) : [];
  // Downloads that are blocked by a file to be deleted run last, because deletions wait for all other transfers.
  const deferred = roots.isUpload || dryRun ? new Set<SyncPair>() : blockedUntilRemoval(compared, removed, wanted);
  const others = compared.filter((pair) => !deferred.has(pair));
  const run = new SyncRun(session, direction, {
    dryRun,
    onNewer: onNewerOf(options),
    parallel: options.parallel,
    links,
  });
  run.skip(needs.get("nothing")?.length ?? 0);
  await run.apply(updated, "update");
  await run.apply(others, "bytes");
  await run.remove(removed);
  await run.apply([...deferred], "bytes");
  session.output.note(run.summary);
}

function onNewerOf({ force, update }: SyncOptions): "refuse" | "skip" | "replace" {
  if (force === true) return "replace";
  return update === true ? "skip" : "refuse";
}

/**
 * Whether the cluster's listing hides no name in the folders of these files. Only then is it safe to delete them. For
 * example, a key for `photos/2026/` lists nothing in `photos/2025/`, which must not be taken for an empty folder.
 */
function isListedWhole(
  { isPartial, fixedFolders }: PartialMark,
  { prefix }: SyncRoots,
  pairs: readonly SyncPair[],
): boolean {
  if (fixedFolders === undefined) return isPartial !== true || pairs.length === 0;
  return pairs.every(({ relativePath }) => fixedFolders.some((folder) => (prefix + relativePath).startsWith(folder)));
}

/** Handles an empty source. Nothing is deleted, because the folder's disk may just not be mounted. */
function refuseEmpty(
  session: Session,
  { folder, prefix, isUpload }: SyncRoots,
  options: SyncOptions,
  extraneous: number,
): void {
  if (!isUpload) throw emptyPrefixError(session, prefix);
  if (options.delete === true && extraneous > 0)
    throw new CommandError(
      "conflict",
      `there are no files in ${folder}, so nothing was deleted; check that its disk is mounted`,
      `deposito rm -r ${shellQuote(prefix)} removes the files from the cluster`,
    );
  session.output.note(session.output.texts.noFiles(folder));
}

/** The extraneous files to delete: none if they exceed `--max-delete`. */
function deletable(
  session: Session,
  extraneous: readonly SyncPair[],
  { maxDelete = Number.POSITIVE_INFINITY }: SyncOptions,
): readonly SyncPair[] {
  if (extraneous.length <= maxDelete) return extraneous;
  const reason = `${extraneous.length} files would be deleted, but --max-delete allows ${maxDelete}; nothing was deleted`;
  session.fail(new CommandError("conflict", reason, "--dry-run without --max-delete lists them"));
  return [];
}

/**
 * Returns the downloads that must wait until local files are deleted, because a file in `removed` occupies the path of
 * a needed folder, or the reverse: `a/b.txt` cannot be written while `a` is a file. A download that also conflicts with
 * a file in `wanted` is not returned, because no removal can unblock it.
 */
function blockedUntilRemoval(
  incoming: readonly SyncPair[],
  removed: readonly SyncPair[],
  wanted: readonly SyncPair[],
): ReadonlySet<SyncPair> {
  const [isBlocked, isImpossible] = [conflictsWith(removed), conflictsWith(wanted)];
  return new Set(incoming.filter((pair) => isBlocked(pair) && !isImpossible(pair)));
}

/**
 * Returns a predicate: whether a file's path is a folder of one of `others`, or one of its folders is a file in
 * `others`.
 */
function conflictsWith(others: readonly SyncPair[]): (pair: SyncPair) => boolean {
  const files = new Set(others.map(({ relativePath }) => relativePath));
  const folders = new Set(others.flatMap(({ relativePath }) => parentFolders(relativePath)));
  return ({ relativePath }) =>
    folders.has(relativePath) || parentFolders(relativePath).some((folder) => files.has(folder));
}

function parentFolders(relativePath: string): readonly string[] {
  const parts = relativePath.split("/").slice(0, -1);
  return parts.map((_, index) => parts.slice(0, index + 1).join("/"));
}
