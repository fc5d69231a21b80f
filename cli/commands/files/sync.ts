import { type Command, InvalidArgumentError } from "commander";
import { ReportedLinks } from "../../download/download-target.ts";
import { CommandError } from "../../errors/command-error.ts";
import { copyLinksOption, integerParser, withCommonOptions } from "../../options/common-options.ts";
import type { OptionScope } from "../../options/option-rules.ts";
import { shellQuote } from "../../output/shell-quote.ts";
import { emptyPrefixError } from "../../remote/list-prefix.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
import { blockedUntilRemoval } from "../../sync/blocked-files.ts";
import { detectTimePrecision } from "../../sync/compare-files.ts";
import { downloadDirection } from "../../sync/download.ts";
import { compileExcludes, patternRoot } from "../../sync/exclude-patterns.ts";
import { type FileSelection, listLocalFiles, listRemoteFiles, type SyncPair } from "../../sync/list-files.ts";
import { pairFiles } from "../../sync/pairs.ts";
import { isLocalPath, parseSyncRoots, type SyncRoots } from "../../sync/sync-roots.ts";
import { SyncRun } from "../../sync/sync-run.ts";
import { uploadDirection } from "../../sync/upload.ts";
import { limitRate, type RateOptions } from "../../transfer/rate-limit.ts";

interface SyncOptions extends CommonOptions, RateOptions, Pick<FileSelection, "copyLinks" | "skipLinks"> {
  readonly exclude: readonly string[];
  readonly delete?: boolean;
  readonly maxDelete?: number;
  readonly dryRun?: boolean;
  readonly checksum?: boolean;
  readonly replicas?: number;
  readonly parallel?: number;
}

const intoCluster: OptionScope = {
  description: "a sync into the cluster",
  includes: ([, to = ""]) => !isLocalPath(to),
};

export function addSync(program: Command): void {
  withCommonOptions(
    program
      .command("sync <from> <to>")
      .summary("make a folder in the cluster the same as one here, or the other way round")
      .description(
        "Copies what differs, with times and permissions. The folder here is written with ./ or / before it:\n" +
          "  deposito sync ./photos photos/     into the cluster\n" +
          "  deposito sync photos/ ./photos     back\n" +
          "Files of the same size and time count as the same. Nothing is deleted without --delete; and nothing at all\n" +
          "where a file could not be read or copied, or the folder that is copied is empty, as one whose disk is not mounted.",
      )
      .option("-n, --dry-run", "only say what would be done")
      .option("--delete", "delete what the folder that is copied does not have")
      .option("--max-delete <count>", "with --delete: delete nothing if it would be more files", integerParser(0))
      .option(
        "--exclude <pattern>",
        "leave out files and folders, such as '*.{tmp,bak}', cache/ or ./notes; may be repeated",
        collectPattern,
        [],
      )
      .option("-c, --checksum", "compare all bytes, not sizes and times")
      .option("-r, --replicas <count>", "how many replicas each file has in the cluster", integerParser(1))
      .option(...copyLinksOption)
      .option("--skip-links", "leave out all links", false)
      .option(...limitRate)
      .option("--parallel <count>", "so many files at a time, instead of as many as go well", integerParser(1, 64)),
    {
      "--dry-run": "always",
      "--delete": "always",
      "--max-delete": { needs: ["--delete"] },
      "--exclude": "always",
      "--checksum": "always",
      "--replicas": { only: intoCluster },
      "--copy-links": { conflicts: ["--skip-links"] },
      "--skip-links": "always",
      "--limit-rate": "always",
      "--parallel": "always",
    },
  ).action((from: string, to: string, options: SyncOptions) =>
    inSession(options, (session) => sync(session, from, to, options)),
  );
}

function collectPattern(pattern: string, previous: readonly string[]): readonly string[] {
  if (pattern === "") throw new InvalidArgumentError("It would leave out everything.");
  return [...previous, pattern];
}

async function sync(session: Session, from: string, to: string, options: SyncOptions): Promise<void> {
  const roots = parseSyncRoots(from, to);
  const { copyLinks, skipLinks, dryRun = false } = options;
  const isExcluded = await compileExcludes(options.exclude, patternRoot(roots));
  const selection: FileSelection = { isExcluded, copyLinks, skipLinks, dryRun };
  const direction = roots.isUpload
    ? uploadDirection(session, roots, options)
    : downloadDirection(session, roots, selection);
  const links = new ReportedLinks();
  const locals = await listLocalFiles(session, roots, selection, links);
  const pairs = pairFiles(locals, await listRemoteFiles(session, roots, selection));
  const wanted = pairs.filter((pair) => direction.isSource(pair));
  const extraneous = pairs.filter((pair) => !direction.isSource(pair) && direction.isRemovable(pair));
  if (wanted.length === 0) return refuseEmpty(session, roots, options, extraneous.length);
  const precisionMs = detectTimePrecision(locals);
  const needs = Map.groupBy(wanted, (pair) =>
    options.checksum === true ? "bytes" : direction.requiredWork(pair, precisionMs),
  );
  const [updated = [], compared = []] = [needs.get("update"), needs.get("bytes")];
  const removed = deletable(session, extraneous, options);
  // These come last, because nothing is deleted before all others are there.
  const deferred = roots.isUpload || dryRun ? new Set<SyncPair>() : blockedUntilRemoval(compared, removed, wanted);
  const others = compared.filter((pair) => !deferred.has(pair));
  const run = new SyncRun(session, direction, { dryRun, parallel: options.parallel, links });
  run.skip(needs.get("nothing")?.length ?? 0);
  await run.apply(updated, "update");
  await run.apply(others, "bytes");
  await run.remove(removed);
  await run.apply([...deferred], "bytes");
  session.output.note(run.summary);
}

/** An empty folder may be one whose disk is not mounted. */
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
      `there are no files in ${folder}, so nothing is deleted: is its disk mounted?`,
      `deposito rm -r ${shellQuote(prefix)} removes what is in the cluster`,
    );
  session.output.note(session.output.texts.noFiles(folder));
}

/** What may be deleted of what the other side does not have. */
function deletable(
  session: Session,
  extraneous: readonly SyncPair[],
  { delete: isRequested, maxDelete = Number.POSITIVE_INFINITY }: SyncOptions,
): readonly SyncPair[] {
  if (isRequested !== true) return [];
  if (extraneous.length <= maxDelete) return extraneous;
  const reason = `${extraneous.length} files would be deleted, and --max-delete allows ${maxDelete}: all of them stay`;
  session.fail(new CommandError("conflict", reason, "--dry-run without --max-delete shows which"));
  return [];
}
