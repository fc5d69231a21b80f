/**
 * `deposito rule set|ls|remove|confirm`: manages a folder's own rules for replica counts, remotes, expiry, versions, unfinished
 * uploads, encryption and locks. `set` and `remove` each build a `RulesEdit`, in which null removes a rule. `change`
 * previews the edit, asks for a confirmation and sends it.
 */

import { type Command, InvalidArgumentError, Option } from "commander";
import { noRemote } from "../../../client/base/remote-address.ts";
import { acceptedEdit, effectsOf, isRisky, type RuleEffect, removalOf } from "../../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesEdit } from "../../../client/index.ts";
import { readAll, ruleList, rulesAround } from "../../../client/operations/lists.ts";
import type { HealthProblemJson } from "../../../client/wire/health.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, toFolderPrefix } from "../../options/common-options.ts";
import { DeletingPeriod, withClearUnit } from "../../options/deleting-period.ts";
import { durationParser, periodAdvice } from "../../options/duration.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import { canPrompt, requireConsent } from "../../output/confirm.ts";
import { problemLines } from "../../output/problem-lines.ts";
import { daySeconds, describeEffect, onRequest, rulesTable } from "../../output/rules.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface ChangeOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

interface SetOptions extends ChangeOptions {
  readonly replicas?: number;
  /** Alternating ages and actions, such as `["30d", "delete"]`. */
  readonly after?: readonly string[];
  readonly versions?: number;
  readonly uploads?: number;
  readonly remote?: string;
  readonly encryption?: RulesEdit["encryption"];
  readonly lock?: Lock;
}

type Lock = NonNullable<RulesEdit["lock"]>;

const maxDays = 36_500;
const parseDays = (text: string): number => durationParser(maxDays)(text) / daySeconds;
const parseDaysOrZero = (text: string): number => (text === "0" ? 0 : parseDays(text));
const dryRun = ["--dry-run", "only show the immediate effect"] as const;
const force = ["-f, --force", "accept the effects without a question"] as const;
/** Printed after a change, even a forced one: files lie only on a remote, or existing files stay unencrypted. */
const lastingEffects = new Set<RuleEffect["type"]>(["cold-rule", "only-on-remote", "stay-plain"]);
/**
 * Harmful effects that the user cannot see in the command line. Even a script must accept these, with `--force`. In
 * contrast, `--after 30d delete` says that it deletes files, so a script needs no `--force` for that.
 */
const unnamedRisks = new Set<RuleEffect["type"]>(["earlier-expiry", "only-on-remote"]);
/** The kinds that `rule remove` takes, and their fields in the HTTP API. */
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
          "Rules do not change a replica count that was set explicitly. Time units are s, min, h and d.",
      )
      .option("-r, --replicas <count>", "the replica count of files without an explicit count", integerParser(1))
      .addOption(
        new Option(
          "--after <age...>",
          "an age and the action for files unchanged that long: replicas=<count> or delete",
        ),
      )
      .addOption(
        new DeletingPeriod(
          "--versions <time>",
          "keep replaced and deleted files for this long, such as 7d; 0 keeps none. This sets the trash period or, while S3 versioning is enabled, how long S3 versions stay",
          parseDaysOrZero,
        ),
      )
      .addOption(
        new DeletingPeriod(
          "--uploads <time>",
          "abort unfinished S3 multipart uploads at this age; 0 sets no age. Idle ones still end as deposito bucket show says",
          parseDaysOrZero,
        ),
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
        "turn on Object Lock for a bucket, for good: governance=30d or compliance=30d locks each new file, on-request does not",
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
  clusterCommand(
    rule
      .command("ls")
      .summary("list the rules")
      .description("Lists the folders that have rules.")
      .addOption(searchOption("folders whose name")),
    { "--search": "always" },
  ).run(async (session, { search }: SearchOptions) => {
    const { output, signal } = session;
    const folders = await readAll(ruleList(session.client()), { search, signal });
    if (output.isJson) for (const entry of folders) output.result(entry, "");
    else output.result(folders, await rulesTable(folders, output));
  });
  clusterCommand(
    rule
      .command("remove")
      .argument("<folder>", "a folder such as backups/, or / for all files")
      .argument("[kind...]", `remove only these kinds: ${Object.keys(kinds).join(", ")}`)
      .summary("remove the rules of a folder")
      .description(
        "Removes the rules of a folder, so that the rules of its parent folders apply again. A lock stays, and so does encryption unless you name it. " +
          "Earlier versions that exist stay as long as before. If files or uploads would expire earlier, it asks or needs --force.",
      )
      .option(...dryRun)
      .option(...force),
    { "--dry-run": "always", "--force": "always" },
  ).run(remove);
  clusterCommand(
    rule
      .command("confirm")
      .argument("<folder>", "the folder, exactly as deposito status gives it")
      .summary("confirm that a folder stays out of the backup (operators)")
      .description("Ends the warning about a remote rule that a user or a program has set. The rule stays as it is.")
      .requiredOption("--client <id>", "the client that has the folder"),
    { "--client": "always" },
  ).run(async (session, folder: string, { client }: { readonly client: string }) => {
    const { output, signal } = session;
    const confirmed = await session.operator().confirmOptOut({ client, folder }, { signal });
    output.result(confirmed, output.texts.optOutConfirmed);
  });
}

async function set(session: Session, folder: string, options: SetOptions): Promise<void> {
  const { replicas, after = [], versions, uploads, remote, encryption, lock } = options;
  const times = { keepVersionsDays: versions, endUploadsAfterDays: uploads };
  const { texts } = session.output;
  const warnings: string[] = [];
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
  const { folders: existing } = await rulesAround(session.client(), [folder, toFolderPrefix(folder)], {
    signal: session.signal,
  });
  const prefix = existing.some((entry) => entry.folder === folder) ? folder : toFolderPrefix(folder);
  const fields = names.map((name) => kinds[name as keyof typeof kinds]);
  await change(session, removalOf(existing, prefix, names.length === 0 ? undefined : fields), options);
}

/**
 * Previews the edit if necessary, gets the user's consent, and applies the edit. With `--dry-run`, only prints the
 * preview. Consent is needed for `warnings` and for `unnamedRisks`. On a terminal, it is needed for every risky effect,
 * even for a deletion that the command line names.
 */
async function change(
  session: Session,
  edit: RulesEdit,
  options: ChangeOptions,
  warnings: readonly string[] = [],
): Promise<void> {
  const { output, signal } = session;
  const isDryRun = options.dryRun === true;
  const isAsked = canPrompt(session) && !session.isForced;
  if (isDryRun || session.isForced) for (const warning of warnings) output.note(warning);
  const needsExisting = !isDryRun && (!output.isJson || changesPlacement(edit));
  const existing = needsExisting ? (await rulesAround(session.client(), [edit.folder], { signal })).folders : [];
  // A plan is the node's dry run. It scans the whole folder, so it is requested only if something depends on it.
  if (!isDryRun && !isAsked && !mayHaveUnnamedEffects(edit, existing)) {
    if (warnings.length > 0) await requireConsent(session, warnings);
    return await applyAndReport(session, edit, existing, []);
  }

  const plan = await session.client().rules.plan(edit, { signal });
  const effects = effectsOf(plan, edit);
  const lines = effects.map((effect) => describeEffect(effect, output));
  if (isDryRun)
    return output.result(
      { folder: edit.folder, ...plan },
      lines.length > 0 ? lines : [output.texts.wouldAffectNone(plan.files)],
    );
  const hasRisk = effects.some((effect) => (isAsked ? isRisky(effect) : unnamedRisks.has(effect.type)));
  if (warnings.length > 0 || hasRisk) await requireConsent(session, [...warnings, ...lines]);
  await applyAndReport(session, acceptedEdit(edit, plan), existing, effects);
}

/**
 * Sends the edit, and prints the folder's new rules and the `lastingEffects`. Everything else is read before the edit
 * is sent: a read that failed afterwards would make a successful change look like a failed one.
 */
async function applyAndReport(
  session: Session,
  edit: RulesEdit,
  existing: readonly FolderRulesJson[],
  effects: readonly RuleEffect[],
): Promise<void> {
  const { output, signal } = session;
  const { rules } = session.client();
  const pause = await readPause(session, edit);

  const changed = await rules.set(edit, { signal });
  // The response omits an unchanged lock and the filtered rules, but the table shows them.
  const { lock, filtered } = existing.find(({ folder }) => folder === edit.folder) ?? {};
  output.result(changed, await rulesTable([{ lock, filtered, ...changed }], output));
  for (const effect of effects) if (lastingEffects.has(effect.type)) output.note(describeEffect(effect, output));
  if (pause !== undefined) for (const line of problemLines(pause, output, process.stderr)) output.note(line);
}

/** The pause after a restore, if it keeps the edit from reaching existing files. */
async function readPause(session: Session, edit: RulesEdit): Promise<HealthProblemJson | undefined> {
  const { output, signal } = session;
  const { replicas, later, deleteAfterDays, keepVersionsDays, endUploadsAfterDays } = edit;
  const paused = [replicas, later, deleteAfterDays, keepVersionsDays, endUploadsAfterDays];
  if (output.isJson || paused.every((rule) => rule === undefined)) return undefined;
  // The edit does not depend on the status, so it must not fail with it.
  const status = await session
    .client()
    .cluster({ signal })
    .catch(() => undefined);
  return status && status.problems.find(({ code }) => code === "rules-paused");
}

function changesPlacement({ replicas, later, remote }: RulesEdit): boolean {
  return replicas !== undefined || later !== undefined || remote !== undefined;
}

/** Whether the edit may have `unnamedRisks` or `lastingEffects`. */
function mayHaveUnnamedEffects(edit: RulesEdit, existing: readonly FolderRulesJson[]): boolean {
  // Removing an expiry may put a parent's shorter one in force.
  if (edit.deleteAfterDays === null || edit.endUploadsAfterDays === null) return true;
  // Any folder's remote counts: with a remote on `/`, `--replicas 1` on `photos/` leaves the photos only there.
  const hasRemote = [edit, ...existing].some(({ remote }) => (remote ?? noRemote) !== noRemote);
  return (changesPlacement(edit) && hasRemote) || Boolean(edit.encryption);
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
    if (rule === undefined)
      throw refuse(`expected a time such as ${periodAdvice(age, "30d")}, followed by replicas=<count> or delete`);
    if (Object.keys(rule).some((kind) => kind in edit)) throw refuse("a folder can have only one rule of this kind");
    Object.assign(edit, rule);
  }
  return edit;
}

/** Returns undefined if the age or the action is invalid. */
function parseAfterRule(age: string, action: string): Partial<RulesEdit> | undefined {
  try {
    const afterDays = parseDays(withClearUnit(age));
    if (action === "delete") return { deleteAfterDays: afterDays };
    const [, replicas = ""] = /^replicas=(.*)$/.exec(action) ?? [];
    return { later: { afterDays, replicas: integerParser(1)(replicas) } };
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
