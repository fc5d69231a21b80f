import { type Command, InvalidArgumentError } from "commander";
import { CommandError } from "../command-error.ts";
import { ReportedLinks } from "../download-target.ts";
import { noneUnder } from "../list-under.ts";
import type { Scope } from "../option-rules.ts";
import { copyLinks, wholeNumber, withCommonOptions } from "../options.ts";
import { limitRate, type RateOptions } from "../rate-limit.ts";
import { type CommonOptions, inSession, type Session } from "../session.ts";
import { shellWord } from "../shell-word.ts";
import { downward } from "../sync/down.ts";
import { excluding } from "../sync/excluding.ts";
import { needingRoom } from "../sync/needing-room.ts";
import { paired } from "../sync/pairs.ts";
import { patternRoot } from "../sync/pattern-root.ts";
import { SyncRun } from "../sync/run.ts";
import { timeStepOf } from "../sync/same-file.ts";
import { type Choice, localFiles, remoteFiles, type SyncPair } from "../sync/side-files.ts";
import { isHere, type Sides, sidesOf } from "../sync/sides.ts";
import { upward } from "../sync/up.ts";

interface SyncOptions extends CommonOptions, RateOptions, Pick<Choice, "copyLinks" | "skipLinks"> {
  readonly exclude: readonly string[];
  readonly delete?: boolean;
  readonly maxDelete?: number;
  readonly dryRun?: boolean;
  readonly checksum?: boolean;
  readonly replicas?: number;
  readonly parallel?: number;
}

const intoCluster: Scope = { description: "a sync into the cluster", includes: ([, to = ""]) => !isHere(to) };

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
      .option("--max-delete <count>", "with --delete: delete nothing if it would be more files", wholeNumber(0))
      .option(
        "--exclude <pattern>",
        "leave out files and folders, such as '*.{tmp,bak}', cache/ or ./notes; may be repeated",
        gather,
        [],
      )
      .option("-c, --checksum", "compare all bytes, not sizes and times")
      .option("-r, --replicas <count>", "how many replicas each file has in the cluster", wholeNumber(1))
      .option(...copyLinks)
      .option("--skip-links", "leave out all links", false)
      .option(...limitRate)
      .option("--parallel <count>", "so many files at a time, instead of as many as go well", wholeNumber(1, 64)),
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

function gather(pattern: string, former: readonly string[]): readonly string[] {
  if (pattern === "") throw new InvalidArgumentError("It would leave out everything.");
  return [...former, pattern];
}

async function sync(session: Session, from: string, to: string, options: SyncOptions): Promise<void> {
  const sides = sidesOf(from, to);
  const { copyLinks, skipLinks, dryRun = false } = options;
  const isExcluded = await excluding(options.exclude, patternRoot(sides));
  const choice: Choice = { isExcluded, copyLinks, skipLinks, dryRun };
  const way = sides.isUp ? upward(session, sides, options) : downward(session, sides, choice);
  const links = new ReportedLinks();
  const locals = await localFiles(session, sides, choice, links);
  const pairs = paired(locals, await remoteFiles(session, sides, choice));
  const wanted = pairs.filter((pair) => way.isSource(pair));
  const surplus = pairs.filter((pair) => !way.isSource(pair) && way.isRemovable(pair));
  if (wanted.length === 0) return refuseEmpty(session, sides, options, surplus.length);
  const stepMs = timeStepOf(locals);
  const needs = Map.groupBy(wanted, (pair) => (options.checksum === true ? "bytes" : way.needOf(pair, stepMs)));
  const [updated = [], compared = []] = [needs.get("update"), needs.get("bytes")];
  const removed = deletable(session, surplus, options);
  // These come last, because nothing is deleted before all others are there.
  const last = sides.isUp || dryRun ? new Set<SyncPair>() : needingRoom(compared, removed, wanted);
  const others = compared.filter((pair) => !last.has(pair));
  const run = new SyncRun(session, way, { dryRun, parallel: options.parallel, links });
  run.skip(needs.get("nothing")?.length ?? 0);
  await run.bring(updated, "update");
  await run.bring(others, "bytes");
  await run.remove(removed);
  await run.bring([...last], "bytes");
  session.output.note(run.summary);
}

/** An empty folder may be one whose disk is not mounted. */
function refuseEmpty(session: Session, { folder, prefix, isUp }: Sides, options: SyncOptions, surplus: number): void {
  if (!isUp) throw noneUnder(session, prefix);
  if (options.delete === true && surplus > 0)
    throw new CommandError(
      "conflict",
      `there are no files in ${folder}, so nothing is deleted: is its disk mounted?`,
      `deposito rm -r ${shellWord(prefix)} removes what is in the cluster`,
    );
  session.output.note(session.output.texts.noFiles(folder));
}

/** What may be deleted of what the other side does not have. */
function deletable(
  session: Session,
  surplus: readonly SyncPair[],
  { delete: isAsked, maxDelete = Number.POSITIVE_INFINITY }: SyncOptions,
): readonly SyncPair[] {
  if (isAsked !== true) return [];
  if (surplus.length <= maxDelete) return surplus;
  const reason = `${surplus.length} files would be deleted, and --max-delete allows ${maxDelete}: all of them stay`;
  session.fail(new CommandError("conflict", reason, "--dry-run without --max-delete shows which"));
  return [];
}
