/**
 * `deposito rule set|ls|remove`: manages per-folder lifecycle rules for replica counts, remotes, expiry, version
 * retention, unfinished uploads, encryption and locks.
 */

import { type Command, InvalidArgumentError, Option } from "commander";
import { noRemote } from "../../../client/base/remote-address.ts";
import { describeFilteredRule, filteredRuleLabels, filteredRulesIn } from "../../../client/display/filtered-rules.ts";
import { acceptedEdit, effectsOf, isRisky, type RuleEffect, removalOf } from "../../../client/display/folder-rules.ts";
import { ageText } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { FolderRulesJson, RulesEdit, RulesPlanJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, toFolderPrefix } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import type { Output } from "../../output/output.ts";
import { plainFilesLines } from "../../output/plain-files.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface ChangeOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

interface SetOptions extends ChangeOptions {
  readonly replicas?: number;
  /** Alternating ages and actions, such as `["30d", "delete"]`. */
  readonly after?: readonly string[];
  readonly versions?: string;
  readonly uploads?: string;
  readonly remote?: string;
  readonly encryption?: RulesEdit["encryption"];
  readonly lock?: Lock;
}

type Lock = NonNullable<RulesEdit["lock"]>;

const maxDays = 36_500;
const daySeconds = 86_400;
const onRequest = "on-request";
const parseDays = (text: string): number => durationParser(maxDays)(text) / daySeconds;
const parseOptionalDays = (text: string | undefined) =>
  text === undefined ? undefined : text === "0" ? 0 : parseDays(text);
/** Returns the text unparsed, because its unit may need a warning later. */
const validateDuration = (text: string): string => {
  parseOptionalDays(text);
  return text;
};
const dryRun = ["--dry-run", "only show the immediate effect"] as const;
const force = ["-f, --force", "skip the confirmation before deleting data or setting a lock"] as const;
const kinds = {
  replicas: "replicas",
  later: "later",
  delete: "deleteAfterDays",
  versions: "keepVersionsDays",
  uploads: "endUploadsAfterDays",
  remote: "remote",
  encryption: "encryption",
} as const;

export function addRule(program: Command): void {
  const rule = program
    .command("rule")
    .summary("manage folder rules for replicas, expiry and versions")
    .description(
      "Folder rules set the default replica count, what happens to files as they age, and how long replaced and deleted " +
        "files can be restored. For each kind of rule, the most specific folder wins.",
    );
  clusterCommand(
    rule
      .command("set")
      .argument("<folder>", "a folder such as backups/, or / for all files", toFolderPrefix)
      .summary("change the rules of a folder")
      .description(
        "Changes the given rules of a folder and keeps the others. Rules also apply to existing files.\n" +
          "  deposito rule set backups/ --replicas 3 --after 30d replicas=2 --after 365d delete --versions 7d\n" +
          "  deposito rule set photos/ --remote offsite --after 30d replicas=1\n" +
          "  deposito rule set vault/ --lock compliance=30d\n" +
          "Rules do not change a replica count that was set explicitly. Time units are s, m (minutes), h and d.",
      )
      .option("-r, --replicas <count>", "the replica count of files without an explicit count", integerParser(1))
      .addOption(
        new Option(
          "--after <age...>",
          "an age and the action for files unchanged that long: replicas=<count> or delete",
        ),
      )
      .option(
        "--versions <time>",
        "keep replaced and deleted files for this long, such as 7d; 0 keeps none. This is the period of S3 versions while versioning is enabled, and otherwise that of the trash",
        validateDuration,
      )
      .option(
        "--uploads <time>",
        "abort unfinished S3 multipart uploads at this age; 0 sets no age. Idle ones still end as deposito bucket show says",
        validateDuration,
      )
      .option(
        "--remote <name>",
        "keep one replica of each file on this remote; none overrides a parent folder's remote",
      )
      .addOption(
        new Option(
          "--encryption <kind>",
          "encrypt new files with the cluster's key; sse-kms differs only in what S3 reports",
        ).choices(["sse-s3", "sse-kms"]),
      )
      .option(
        "--lock <mode=days>",
        "turn on Object Lock for a top-level folder, for good: governance=30d or compliance=30d locks each new file, on-request does not",
        parseLock,
      )
      .option(...dryRun)
      .option(...force),
    {
      "--replicas": "always",
      "--after": "always",
      "--versions": "always",
      "--uploads": "always",
      "--remote": "always",
      "--encryption": "always",
      "--lock": "always",
      "--dry-run": "always",
      "--force": "always",
    },
  ).run(set);
  clusterCommand(rule.command("ls").summary("list the rules").description("Lists the folders that have rules.")).run(
    async (session) => {
      const { output, signal } = session;
      const { folders } = await session.client().rules.overview({ signal });
      if (output.isJson) for (const entry of folders) output.result(entry, "");
      else output.result(folders, await tableOf(folders, output));
    },
  );
  clusterCommand(
    rule
      .command("remove")
      .argument("<folder>", "a folder such as backups/, or / for all files")
      .argument("[kind...]", `remove only these kinds: ${Object.keys(kinds).join(", ")}`)
      .summary("remove the rules of a folder")
      .description(
        "Removes the rules of a folder, so that the rules of its parent folders apply again. A lock stays, and so does encryption unless you name it. " +
          "Versions that exist keep their period. If files or uploads would expire earlier, it asks or needs --force.",
      )
      .option(...dryRun)
      .option(...force),
    { "--dry-run": "always", "--force": "always" },
  ).run(remove);
}

async function set(session: Session, folder: string, options: SetOptions): Promise<void> {
  const { replicas, after = [], versions, uploads, remote, encryption, lock } = options;
  const times = { keepVersionsDays: parseOptionalDays(versions), endUploadsAfterDays: parseOptionalDays(uploads) };
  // Some programs read 6m as six months. Here it is six minutes, and such a rule would delete everything almost at
  // once.
  const minutes = [...after, versions, uploads].flatMap((text) => /^\d+(?=m$)/.exec(text ?? "") ?? []);
  const { texts } = session.output;
  const warnings = minutes.map((count) => texts.meansMinutes(Number(count)));
  if (lock !== undefined) warnings.push(texts.lockStays);
  if (lock?.retention?.mode === "compliance") warnings.push(texts.complianceBindsAll);
  await change(
    session,
    { folder, replicas, remote, encryption, lock, ...parseAfterRules(after), ...times },
    options,
    warnings,
  );
}

async function remove(
  session: Session,
  folder: string,
  names: readonly string[],
  options: ChangeOptions,
): Promise<void> {
  if (names.includes("lock"))
    throw new CommandError(
      "usage",
      "a folder's lock cannot be removed",
      "to stop locking new files, use: deposito rule set FOLDER --lock on-request",
    );
  const unknown = names.find((name) => !Object.hasOwn(kinds, name));
  if (unknown !== undefined)
    throw new CommandError("usage", `unknown kind of rule: ${unknown}`, `use one of ${Object.keys(kinds).join(", ")}`);
  // An S3 lifecycle rule may have a prefix that does not end with a slash, so an exact match comes first.
  const { folders: existing } = await session.client().rules.overview({ signal: session.signal });
  const prefix = existing.some((entry) => entry.folder === folder) ? folder : toFolderPrefix(folder);
  const fields = names.map((name) => kinds[name as keyof typeof kinds]);
  await change(session, removalOf(existing, prefix, names.length === 0 ? undefined : fields), options);
}

/** On a terminal, a change that deletes data, leaves files only on a remote or has `warnings` needs a confirmation. */
async function change(
  session: Session,
  edit: RulesEdit,
  options: ChangeOptions,
  warnings: readonly string[] = [],
): Promise<void> {
  const { output, signal } = session;
  const { rules } = session.client();
  for (const warning of warnings) output.note(warning);
  let accepted = edit;
  let plan: RulesPlanJson | undefined;
  // Only the dry run tells whether a forced removal has to accept an earlier expiry.
  const removesExpiry = edit.deleteAfterDays === null || edit.endUploadsAfterDays === null;
  if (options.dryRun === true || (options.force === true ? removesExpiry : canPrompt(session))) {
    plan = await rules.plan(edit, { signal });
    const effects = effectsOf(plan, edit);
    const lines = effects.map((effect) => describeEffect(effect, output));
    if (lines.length === 0) lines.push(output.texts.wouldAffectNone(plan.files));
    if (options.dryRun === true) return output.result({ folder: edit.folder, ...plan }, lines);
    const mustAsk = options.force !== true && (warnings.length > 0 || effects.some(isRisky));
    if (mustAsk && !(await confirm(session, [...lines, output.texts.confirmRules].join("\n")))) return;
    accepted = acceptedEdit(edit, plan);
  }
  const affectsCounts = [edit.replicas, edit.later, edit.remote].some((rule) => rule !== undefined);
  // The response leaves out a lock and filtered rules, which stay. They are read first, so that a failure cannot hide a done change.
  const before = output.isJson && !affectsCounts ? [] : (await rules.overview({ signal })).folders;
  // The count and the remote may come from different folders, so only the node can tell.
  const hasRemotes = [edit, ...before].some(({ remote }) => (remote ?? noRemote) !== noRemote);
  if ((affectsCounts && hasRemotes) || edit.encryption) plan ??= await rules.plan(edit, { signal });
  const { lock, filtered } = before.find(({ folder }) => folder === edit.folder) ?? {};
  const changed = await rules.set(accepted, { signal });
  output.result(changed, await tableOf([{ lock, filtered, ...changed }], output));
  for (const effect of plan === undefined ? [] : effectsOf(plan, edit))
    if (["cold-rule", "only-on-remote", "stay-plain"].includes(effect.type))
      output.note(describeEffect(effect, output));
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
    if (rule === undefined) throw refuse("expected a time such as 30d, followed by replicas=<count> or delete");
    if (Object.keys(rule).some((kind) => kind in edit)) throw refuse("a folder can have only one rule of this kind");
    Object.assign(edit, rule);
  }
  return edit;
}

/** Returns undefined if the age or the action is invalid. */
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

function parseLock(text: string): Lock {
  if (text === onRequest) return {};
  const [, mode, time] = /^(governance|compliance)=(\d+d)$/.exec(text) ?? [];
  if ((mode !== "governance" && mode !== "compliance") || time === undefined)
    throw new InvalidArgumentError(`Write it as governance=30d, compliance=30d or ${onRequest}.`);
  return { retention: { mode, days: parseDays(time) } };
}

function lockText(lock: FolderRulesJson["lock"]): string {
  if (lock === undefined) return "-";
  // S3 can set a retention in years, which is not a whole number of days.
  return lock.retention === undefined ? onRequest : `${lock.retention.mode} ${Math.ceil(lock.retention.days)} d`;
}

async function tableOf(folders: readonly FolderRulesJson[], output: Output): Promise<readonly string[]> {
  const { columns, replicasAfterAge } = output.texts;
  const age = (days: number | undefined) => (days === undefined ? "-" : days === 0 ? "0" : ageText(days * daySeconds));
  const versions = ({ keepVersionsDays, trashDays, s3VersionsDays }: Partial<FolderRulesJson>) => {
    const { besidesTrash, besidesVersions } = output.texts.buckets;
    if (trashDays !== undefined) return besidesTrash(age(keepVersionsDays), age(trashDays));
    return s3VersionsDays === undefined
      ? age(keepVersionsDays)
      : besidesVersions(age(keepVersionsDays), age(s3VersionsDays));
  };
  const ifRemotes = (cell: string) => (folders.some(({ remote }) => remote !== undefined) ? [cell] : []);
  const ifEncrypted = (cell: string) => (folders.some(({ encryption }) => encryption !== undefined) ? [cell] : []);
  const ifLocks = (cell: string) => (folders.some(({ lock }) => lock !== undefined) ? [cell] : []);
  const head = [columns.folder, columns.replicas, columns.later, columns.deleted, columns.versions, columns.uploads];
  const table = await output.table(
    [...head, ...ifRemotes(output.texts.remotes.column), ...ifEncrypted(columns.encryption), ...ifLocks(columns.lock)],
    folders.map(({ folder, replicas, later, deleteAfterDays, endUploadsAfterDays, remote, lock, ...others }) => [
      folder || "/",
      String(replicas ?? "-"),
      later === undefined ? "-" : replicasAfterAge(later.replicas, age(later.afterDays)),
      age(deleteAfterDays),
      versions(others),
      age(endUploadsAfterDays),
      ...ifRemotes(remote ?? "-"),
      ...ifEncrypted(others.encryption ?? "-"),
      ...ifLocks(lockText(lock)),
    ]),
  );
  const { locale } = output.texts;
  const filtered = filteredRulesIn(folders).map((rule) => `  ${describeFilteredRule(rule, locale)}`);
  const { title, hint } = filteredRuleLabels(locale);
  return filtered.length === 0 ? table : [...table, "", `${title}:`, ...filtered, hint];
}

function describeEffect(effect: RuleEffect, { texts }: Output): string {
  const size = (bytes: number) => sizeText(bytes, texts.locale);
  switch (effect.type) {
    case "delete-files":
      return texts.wouldDelete(effect.count, size(effect.bytes));
    case "delete-versions":
      return texts.wouldDeleteVersions(effect.count, size(effect.bytes));
    case "shorten-versions":
      return texts.wouldShortenVersions(effect.count);
    case "abort-uploads":
      return texts.wouldAbortUploads(effect.count);
    case "uncounted":
      return texts.versionsNotCounted;
    case "earlier-expiry":
      return texts.wouldExpireEarlier;
    case "recount":
      return texts.wouldChangeReplicas(effect.count, size(effect.bytesToCopy), size(effect.bytesToFree));
    case "stay-plain":
      return plainFilesLines(effect, texts).join("; ");
    case "keep-count":
      return texts.wouldKeepCount(effect.count);
    case "upload":
      return texts.remotes.wouldUpload(effect.count, size(effect.bytes));
    case "return":
      return texts.remotes.wouldReturn(effect.count, size(effect.bytes));
    case "only-on-remote":
      return texts.remotes.wouldBeCold(effect.count, size(effect.bytes));
    case "cold-rule":
      return texts.remotes.coldRule(effect.remote);
  }
}
