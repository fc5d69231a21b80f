import { type Command, InvalidArgumentError } from "commander";
import { DepositoProblem, type FileVersion, type FolderRevertSums } from "../../client/index.ts";
import { CommandError } from "../command-error.ts";
import { canAsk, confirm } from "../confirm.ts";
import { duration } from "../duration.ts";
import { sizeText, timeText } from "../format.ts";
import { hasAny, noneUnder } from "../list-under.ts";
import { isFolderName, oneFile } from "../option-rules.ts";
import { wholeNumber, withCommonOptions } from "../options.ts";
import { type CommonOptions, inSession, type Session } from "../session.ts";
import { shellWord } from "../shell-word.ts";

interface RevertOptions extends CommonOptions {
  readonly to?: number;
  readonly asOf?: Date;
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

export function addRevert(program: Command): void {
  withCommonOptions(
    program
      .command("revert <name>")
      .summary("bring back what a file or a folder was")
      .description(
        "Gives a file the content again that it had before, also where it was deleted: the last one, or that of --to.\n" +
          "With --as-of, a file or each file of a folder is again what it was at that time, and later files are deleted.\n" +
          "What is there now is not lost: deposito history shows it, and brings it back in the same way.",
      )
      .option("--to <version>", "of the file, as deposito history lists them", wholeNumber(1))
      .option("--as-of <time>", "2026-12-20T18:00, or how long ago, such as 2h", timeOf)
      .option("--dry-run", "only say what would come of it")
      .option("-f, --force", "do not ask on a terminal before files are deleted"),
    {
      "--to": { conflicts: ["--as-of"], only: oneFile },
      "--as-of": "always",
      "--dry-run": "always",
      "--force": "always",
    },
  ).action((name: string, options: RevertOptions) =>
    inSession(options, (session) =>
      options.asOf === undefined
        ? revertToVersion(session, name, options)
        : revertToTime(session, name, options.asOf, options),
    ),
  );
}

async function revertToVersion(session: Session, name: string, { to, dryRun }: RevertOptions): Promise<void> {
  const { output, signal } = session;
  if (isFolderName(name))
    throw new CommandError("usage", `${name} is a folder`, `deposito revert ${shellWord(name)} --as-of 2h`);
  if (dryRun === true) return await planVersion(session, name, to);
  const version = to ?? (await findVersion(session, name, to)).wanted.version;
  const record = await session.client().versions.revert(name, version, { signal });
  const { outcomes, locale } = output.texts;
  output.result({ ...record, outcome: "reverted" }, `${outcomes.reverted}  ${name}  ${sizeText(record.size, locale)}`);
}

async function planVersion(session: Session, name: string, to: number | undefined): Promise<void> {
  const { texts } = session.output;
  const { wanted, current } = await findVersion(session, name, to);
  const replaces = current === wanted ? undefined : current;
  const described = ({ version, size }: FileVersion) => `${version} (${sizeText(size, texts.locale)})`;
  session.output.result(
    { ...wanted, dryRun: true, replaces: replaces?.version ?? null },
    current === wanted
      ? texts.wouldChangeNothing
      : texts.wouldRevert(name, described(wanted), replaces && described(replaces)),
  );
}

/** Version `to`, or else the newest noncurrent one. @throws {CommandError} `notFound` */
async function findVersion(
  session: Session,
  name: string,
  to: number | undefined,
): Promise<{ readonly wanted: FileVersion; readonly current: FileVersion | undefined }> {
  let current: FileVersion | undefined;
  for await (const each of session.client().versions.history(name, { signal: session.signal })) {
    if (each.ended === null) current = each;
    if (to === undefined ? each.ended !== null : each.version === to) return { wanted: each, current };
  }
  throw to === undefined
    ? new CommandError(
        "notFound",
        `${name} has no former version`,
        "a rule keeps them: deposito rule set / --versions 7d",
      )
    : new CommandError("notFound", `${name} has no version ${to}`, `deposito history ${shellWord(name)} lists them`);
}

async function revertToTime(session: Session, name: string, to: Date, options: RevertOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const { versions } = session.client();
  const target = await targetOf(session, name);
  const { prefix } = target;
  const facts = { prefix, to: to.toISOString(), dryRun: options.dryRun === true };
  const { plannedAt, ...plan } = await versions
    .revertFolder({ ...target, to, dryRun: true, signal })
    .catch((error: unknown) => {
      if (target.exact !== true || !(error instanceof DepositoProblem) || error.slug !== "invalid-body") throw error;
      throw new CommandError("failed", texts.noRevertOfFile, texts.noRevertOfFileHint(shellWord(name)));
    });
  if (prefix !== "" && Object.values(plan).every((count) => count === 0)) throw noneUnder(session, prefix);
  const planned = linesOf(plan, to, { ...texts.reverts, ...texts.plannedReverts });
  if (facts.dryRun) return output.result({ ...facts, ...plan }, planned);
  if (plan.deleted > 0 && options.force !== true && canAsk(session))
    if (!(await confirm(session, [...planned, texts.confirmRevert].join("\n")))) return;
  // By the node's clock, which stamps the changes: a time from a clock that is slightly ahead would undo nothing.
  const undoTo = new Date((plannedAt === undefined ? Date.now() : Date.parse(plannedAt)) - 1).toISOString();
  // Printed first, so that an interrupted revert can be undone too.
  if (plan.reverted + plan.deleted > 0) output.note(texts.undoRevert(shellWord(prefix || "/"), undoTo));
  const sums = await versions.revertFolder({ ...target, to, signal });
  output.result({ ...facts, ...sums, undoTo }, linesOf(sums, to, texts.reverts));
  if (sums.busy > 0) session.endAs("conflict");
  if (sums.lost > 0) session.endAs("notFound");
}

/** A name without `/` at its end is the folder if there is one, and else the file. Deleted ones count. */
async function targetOf(session: Session, name: string): Promise<{ readonly prefix: string; readonly exact?: true }> {
  const { output, signal } = session;
  const prefix = /^\.?\/?$/.test(name) ? "" : name.replace(/\/?$/, "/");
  const client = session.client();
  if (isFolderName(name) || !(await hasAny(client.versions.history(name, { signal })))) return { prefix };
  const isFolder =
    (await client.page({ prefix, limit: 1, signal })).records.length > 0 ||
    (await hasAny(client.versions.list({ prefix, signal })));
  if (!isFolder) return { prefix: name, exact: true };
  output.note(output.texts.revertsFolderOnly(shellWord(name)));
  return { prefix };
}

function linesOf(
  sums: FolderRevertSums,
  to: Date,
  words: Readonly<Record<keyof FolderRevertSums, string>>,
): readonly string[] {
  const kinds = ["reverted", "deleted", "unchanged", "lost", "busy"] as const;
  const lines = kinds.flatMap((kind) => (sums[kind] === 0 ? [] : `${sums[kind]} ${words[kind]}`));
  return [timeText(to.toISOString()), ...lines];
}

/** A time where this program runs, or a duration before now. */
function timeOf(text: string): Date {
  const isDuration = /^\d+[smhd]$/.test(text);
  const time = isDuration
    ? new Date(Date.now() - 1000 * duration(36_500)(text))
    : new Date(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00` : text.replace(" ", "T"));
  // `Date` reads a duration without its unit, such as 2, as a month of 2001.
  if (Number.isNaN(time.getTime()) || /^\d+$/.test(text))
    throw new InvalidArgumentError("Write it as 2026-12-20T18:00, or as 2h or 3d ago.");
  if (time.getTime() > Date.now()) throw new InvalidArgumentError("It is in the future.");
  return time;
}
