import { type Command, InvalidArgumentError, Option } from "commander";
import type { FolderRulesJson, RulesEdit, RulesPlanJson } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, toFolderPrefix, withCommonOptions } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import { ageText, sizeText } from "../../output/format.ts";
import type { Output } from "../../output/output.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

interface ChangeOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

interface SetOptions extends ChangeOptions {
  readonly replicas?: number;
  /** Age and action in turn. */
  readonly after?: readonly string[];
  readonly versions?: string;
  readonly uploads?: string;
}

const maxDays = 36_500;
const daySeconds = 86_400;
const parseDays = (text: string): number => durationParser(maxDays)(text) / daySeconds;
const parseOptionalDays = (text: string | undefined) =>
  text === undefined ? undefined : text === "0" ? 0 : parseDays(text);
/** Keeps the text, because its unit may need a warning. */
const validateDuration = (text: string): string => {
  parseOptionalDays(text);
  return text;
};
const dryRun = ["--dry-run", "only say what would come of it now"] as const;
const force = ["-f, --force", "do not ask on a terminal before data is deleted"] as const;
const kinds = {
  replicas: "replicas",
  later: "later",
  delete: "deleteAfterDays",
  versions: "keepVersionsDays",
  uploads: "endUploadsAfterDays",
} as const;

export function addRule(program: Command): void {
  const rule = program
    .command("rule")
    .summary("say what folders do with their files by themselves")
    .description(
      "Rules of folders: how many replicas files have, what becomes of them with the time, and for how long replaced\n" +
        "and deleted ones can be had back. Of each kind, the rule of the longest folder decides.",
    );
  withCommonOptions(
    rule
      .command("set")
      .argument("<folder>", "such as backups/; / is all files", toFolderPrefix)
      .summary("change the rules of a folder")
      .description(
        "Changes the rules of a folder, for what is in it, too; rules that are not named stay.\n" +
          "  deposito rule set backups/ --replicas 3 --after 30d replicas=2 --after 365d delete --versions 7d\n" +
          "A count that was asked for by hand stays as it is. Times are in s, m (minutes), h or d.",
      )
      .option("-r, --replicas <count>", "how many replicas files have for which no count was asked", integerParser(1))
      .addOption(
        new Option("--after <age...>", "what becomes of files that did not change for so long: replicas=2, or delete"),
      )
      .option(
        "--versions <time>",
        "for how long replaced and deleted files can be had back, such as 7d; 0: not at all",
        validateDuration,
      )
      .option(
        "--uploads <time>",
        "after how long uploads in parts by S3 that are unfinished are given up; 0: not at all",
        validateDuration,
      )
      .option(...dryRun)
      .option(...force),
    {
      "--replicas": "always",
      "--after": "always",
      "--versions": "always",
      "--uploads": "always",
      "--dry-run": "always",
      "--force": "always",
    },
  ).action((folder: string, options: SetOptions) => inSession(options, (session) => set(session, folder, options)));
  withCommonOptions(
    rule.command("ls").summary("list the rules").description("Lists the folders that have rules."),
  ).action((options: CommonOptions) =>
    inSession(options, async (session) => {
      const { output, signal } = session;
      const folders = await session.client().rules.list({ signal });
      if (output.isJson) for (const entry of folders) output.result(entry, "");
      else output.result(folders, await tableOf(folders, output));
    }),
  );
  withCommonOptions(
    rule
      .command("remove")
      .argument("<folder>", "such as backups/; / is all files")
      .argument("[kind...]", `only these: ${Object.keys(kinds).join(", ")}`)
      .summary("remove the rules of a folder")
      .description("Removes the rules of a folder: those of the folders that it lies in hold again.")
      .option(...dryRun)
      .option(...force),
    { "--dry-run": "always", "--force": "always" },
  ).action((folder: string, names: readonly string[], options: ChangeOptions) =>
    inSession(options, (session) => remove(session, folder, names, options)),
  );
}

async function set(session: Session, folder: string, options: SetOptions): Promise<void> {
  const { replicas, after = [], versions, uploads } = options;
  const times = { keepVersionsDays: parseOptionalDays(versions), endUploadsAfterDays: parseOptionalDays(uploads) };
  // Other programs read 6m as six months, and a rule with it deletes everything within minutes.
  const minutes = [...after, versions, uploads].flatMap((text) => /^\d+(?=m$)/.exec(text ?? "") ?? []);
  const warnings = minutes.map((count) => session.output.texts.meansMinutes(Number(count)));
  await change(session, { folder, replicas, ...parseAfterRules(after), ...times }, options, warnings);
}

async function remove(
  session: Session,
  folder: string,
  names: readonly string[],
  options: ChangeOptions,
): Promise<void> {
  const removed = names.length === 0 ? Object.keys(kinds) : names;
  const unknown = removed.find((name) => !Object.hasOwn(kinds, name));
  if (unknown !== undefined)
    throw new CommandError(
      "usage",
      `there is no kind of rule ${unknown}`,
      `there are ${Object.keys(kinds).join(", ")}`,
    );
  // S3's lifecycle configuration has rules for other beginnings of names, too.
  const existing = await session.client().rules.list({ signal: session.signal });
  const edit = {
    folder: existing.some((entry) => entry.folder === folder) ? folder : toFolderPrefix(folder),
    ...Object.fromEntries(removed.map((name) => [kinds[name as keyof typeof kinds], null])),
  };
  await change(session, edit, options);
}

/** On a terminal, a change that deletes data or has `warnings` needs a confirmation. */
async function change(
  session: Session,
  edit: RulesEdit,
  options: ChangeOptions,
  warnings: readonly string[] = [],
): Promise<void> {
  const { output, signal } = session;
  const { rules } = session.client();
  for (const warning of warnings) output.note(warning);
  if (options.dryRun === true || (options.force !== true && canPrompt(session))) {
    const plan = await rules.plan(edit, { signal });
    const lines = describePlan(plan, edit, output);
    if (options.dryRun === true) return output.result({ folder: edit.folder, ...plan }, lines);
    const isRisky = warnings.length > 0 || describeDeletions(plan, edit, output).length > 0;
    if (isRisky && !(await confirm(session, [...lines, output.texts.confirmRules].join("\n")))) return;
  }
  const changed = await rules.set(edit, { signal });
  output.result(changed, await tableOf([changed], output));
}

/** @throws {CommandError} `usage` */
function parseAfterRules(after: readonly string[]): Partial<RulesEdit> {
  const edit: Partial<RulesEdit> = {};
  for (let index = 0; index < after.length; index += 2) {
    const [age = "", action = ""] = after.slice(index);
    const refuse = (reason: string) =>
      new CommandError(
        "usage",
        `--after ${age} ${action}: ${reason}`,
        "deposito rule set backups/ --after 30d replicas=2 --after 365d delete",
      );
    const rule = parseAfterRule(age, action);
    if (rule === undefined) throw refuse("a time such as 30d is expected, and then replicas=<count> or delete");
    if (Object.keys(rule).some((kind) => kind in edit)) throw refuse("a folder has only one rule of this kind");
    Object.assign(edit, rule);
  }
  return edit;
}

/** Undefined where the age or the action is not valid. */
function parseAfterRule(age: string, action: string): Partial<RulesEdit> | undefined {
  try {
    if (action === "delete") return { deleteAfterDays: parseDays(age) };
    const [, replicas = ""] = /^replicas=(.*)$/.exec(action) ?? [];
    return { later: { afterDays: parseDays(age), replicas: integerParser(1)(replicas) } };
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}

function tableOf(folders: readonly FolderRulesJson[], output: Output): Promise<readonly string[]> {
  const { columns, replicasAfterAge } = output.texts;
  const age = (days: number | undefined) => (days === undefined ? "-" : days === 0 ? "0" : ageText(days * daySeconds));
  return output.table(
    [columns.folder, columns.replicas, columns.later, columns.deleted, columns.versions, columns.uploads],
    folders.map(({ folder, replicas, later, deleteAfterDays, keepVersionsDays, endUploadsAfterDays }) => [
      folder || "/",
      String(replicas ?? "-"),
      later === undefined ? "-" : replicasAfterAge(later.replicas, age(later.afterDays)),
      age(deleteAfterDays),
      age(keepVersionsDays),
      age(endUploadsAfterDays),
    ]),
  );
}

/** A line for each kind of data that the change would delete. */
function describeDeletions(
  { deleted, versions, uploads = 0 }: RulesPlanJson,
  edit: RulesEdit,
  { texts }: Output,
): string[] {
  const size = (bytes: number) => sizeText(bytes, texts.locale);
  const lines = deleted.files > 0 ? [texts.wouldDelete(deleted.files, size(deleted.bytes))] : [];
  if (versions === undefined) {
    const isAffected = edit.keepVersionsDays !== undefined || edit.endUploadsAfterDays !== undefined;
    return isAffected ? [...lines, texts.versionsNotCounted] : lines;
  }
  if (versions.deleted > 0) lines.push(texts.wouldDeleteVersions(versions.deleted, size(versions.bytes)));
  if (versions.shortened > 0) lines.push(texts.wouldShortenVersions(versions.shortened));
  if (uploads > 0) lines.push(texts.wouldAbortUploads(uploads));
  return lines;
}

function describePlan(plan: RulesPlanJson, edit: RulesEdit, output: Output): readonly string[] {
  const { files, recounted, kept } = plan;
  const { texts } = output;
  const size = (bytes: number) => sizeText(bytes, texts.locale);
  const lines = describeDeletions(plan, edit, output);
  if (recounted.files > 0)
    lines.push(texts.wouldChangeReplicas(recounted.files, size(recounted.bytesToCopy), size(recounted.bytesToFree)));
  if (kept > 0) lines.push(texts.wouldKeepCount(kept));
  return lines.length === 0 ? [texts.wouldAffectNone(files)] : lines;
}
