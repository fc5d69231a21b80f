/** `deposito policy ls|show|set|attach|detach|remove`: manages the policies of users, groups and buckets. */

import { isUtf8 } from "node:buffer";
import { addAbortSignal } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { Command } from "commander";
import { actions, rightsToSend } from "../../../client/base/rights.ts";
import type { Policy, PolicyContent, PolicyPreview, RightExceptions } from "../../../client/index.ts";
import { bucketPolicyList, policyList, readAll } from "../../../client/operations/lists.ts";
import { clusterCommand, type Hints } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { openReadStream } from "../../fs/local-files.ts";
import {
  describeRight,
  givenRights,
  parseFolder,
  type RightOptions,
  repeated,
  withRightOptions,
} from "../../options/right-options.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import type { Output } from "../../output/output.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface Options extends CommonOptions, RightOptions {
  readonly bucket?: true;
  readonly dryRun?: true;
  readonly file?: string;
  readonly deny?: readonly string[];
}

interface HolderOptions extends CommonOptions {
  readonly user?: string;
  readonly group?: string;
}

const hints: Hints = ({ policies }) => ({ "key-not-found": policies.listHint });
const bucketHelp = "the name is that of a bucket";
const dryRunHelp = "only say whom the change affects, and what becomes public";

export function addPolicy(program: Command): void {
  const policy = program
    .command("policy")
    .summary("manage the policies of users, groups and buckets")
    .description("A policy allows and denies access. deposito user can shows which statement decides a request.");
  clusterCommand(
    policy
      .command("ls")
      .summary("list the policies")
      .description("Lists the policies, who has them, and what they allow.")
      .option("--bucket", "list the buckets that have a policy")
      .addOption(searchOption("policies or buckets whose name")),
    { "--bucket": "always", "--search": "always" },
  ).run(list, hints);
  clusterCommand(
    policy
      .command("show <policy>")
      .summary("print a policy")
      .description("Prints a policy's IAM document.")
      .option("--bucket", bucketHelp),
    { "--bucket": "always" },
  ).run(show, hints);
  clusterCommand(
    withRightOptions(policy.command("set <policy>"))
      .summary("create or replace a policy")
      .description(
        "Creates a policy, or replaces all of it. A policy cannot tell adding from replacing, so --add is refused.\n" +
          "  deposito policy set family --write photos --deny taxes\n" +
          "  deposito policy set photos --bucket --file policy.json --dry-run",
      )
      .option("--deny <folder>", "no access, whatever else allows it", repeated(parseFolder))
      .option("--file <file>", "an IAM document in place of folders; - is standard input")
      .option("--bucket", `${bucketHelp}; needs --file`)
      .option("-n, --dry-run", dryRunHelp),
    { "--deny": "always", "--file": "always", "--bucket": { needs: ["--file"] }, "--dry-run": "always" },
  ).run(set, hints);
  for (const verb of ["attach", "detach"] as const)
    clusterCommand(
      policy
        .command(`${verb} <policy>`)
        .summary(verb === "attach" ? "give a policy to a user or a group" : "take a policy from a user or a group")
        .description(`Their other policies stay.\n  deposito policy ${verb} family --user ana`)
        .option("--user <user>", "the user")
        .option("--group <group>", "the group"),
      { "--user": { conflicts: ["--group"] }, "--group": "always" },
    ).run((session, name: string, options: HolderOptions) => changeHolder(session, verb, name, options), hints);
  clusterCommand(
    policy
      .command("remove <policy>")
      .summary("remove a policy")
      .description("Removes a policy. First detach it from its users and groups.")
      .option("--bucket", bucketHelp)
      .option("-n, --dry-run", dryRunHelp),
    { "--bucket": "always", "--dry-run": "always" },
  ).run((session, name: string, options: Options) => change(session, name, undefined, options), hints);
}

async function list(session: Session, { bucket, search }: Options & SearchOptions): Promise<void> {
  const { output, signal } = session;
  const client = session.client();
  if (bucket) {
    for (const each of await readAll(bucketPolicyList(client), { search, signal })) output.result(each, each.bucket);
    return;
  }
  const policies: Policy[] = [];
  for (const { hasMoreHolders, ...policy } of await readAll(policyList(client), { search, signal }))
    policies.push(hasMoreHolders ? await client.policies.get(policy.name, { signal }) : policy);
  await output.list(policies, ({ name, users, groups, rights, exceptions, folders }) => {
    const limits = folders
      ? { denied: folders.denied.map((prefix) => ({ prefix, actions })), limited: [] }
      : exceptions;
    return {
      policy: name,
      users: users.join(", ") || null,
      groups: groups.join(", ") || null,
      rights:
        [...(folders?.rights ?? rights).map(describeRight), ...describeExceptions(output, limits)].join(", ") || null,
    };
  });
}

export function describeExceptions({ texts }: Output, exceptions: RightExceptions | undefined): readonly string[] {
  return (["denied", "limited"] as const).flatMap(
    (kind) => exceptions?.[kind].map((right) => texts.policies[kind](describeRight(right))) ?? [],
  );
}

async function show(session: Session, name: string, { bucket }: Options): Promise<void> {
  const { output, signal } = session;
  const { policies } = session.client();
  const found = await (bucket ? policies.getForBucket(name, { signal }) : policies.get(name, { signal }));
  if (found.document === null) throw new CommandError("notFound", output.texts.policies.noneInBucket(name));
  output.result(found, JSON.stringify(JSON.parse(found.document), undefined, 2).split("\n"));
}

async function set(session: Session, name: string, options: Options): Promise<void> {
  const { file, deny: denied = [] } = options;
  const rights = givenRights(options);
  const hasFolders = rights.length + denied.length > 0;
  if (hasFolders === (file !== undefined)) throw new CommandError("usage", session.output.texts.policies.needsContent);
  const content =
    file === undefined
      ? { folders: { rights: rightsToSend(rights), denied } }
      : { document: await readDocument(session, file) };
  await change(session, name, content, options);
}

/** Decoding another encoding as UTF-8 would change the names with accents, and a `Deny` on them would match nothing. */
async function readDocument({ output, signal }: Session, file: string): Promise<string> {
  const bytes = await buffer(addAbortSignal(signal, openReadStream(file)));
  if (!isUtf8(bytes)) throw new CommandError("usage", output.texts.policies.notUtf8);
  return bytes.toString();
}

/** Without `content`, removes the policy. */
async function change(
  session: Session,
  name: string,
  content: PolicyContent | undefined,
  { bucket, dryRun, file }: Options,
): Promise<void> {
  const { output, signal } = session;
  const { policies: texts, outcomes } = output.texts;
  const { policies } = session.client();
  const target = bucket ? { bucket: name } : { name };
  const preview = await policies.preview({ ...target, ...content }, { signal });
  const { error, document } = preview;
  if (error !== undefined) {
    const place = error.line === undefined ? "" : `${file}:${error.line}:${error.column}: `;
    throw new CommandError(content === undefined ? "conflict" : "usage", place + error.message);
  }
  if (document === undefined && preview.current === null)
    throw new CommandError("notFound", bucket ? texts.noneInBucket(name) : texts.missing(name));
  const apply = () => {
    if (document === undefined)
      return bucket ? policies.removeForBucket(name, { signal }) : policies.remove(name, { signal });
    return bucket ? policies.setForBucket(name, document, { signal }) : policies.set(name, { document }, { signal });
  };
  if (!dryRun) await apply();
  const outcome = document === undefined ? `${outcomes.removed}  ${name}` : texts.saved(name);
  output.result({ ...target, ...preview, dryRun }, [dryRun ? texts.dryRun : outcome, ...effectsOf(output, preview)]);
}

function effectsOf({ texts }: Output, preview: PolicyPreview): readonly string[] {
  const { policies, users } = texts;
  const affected = preview.affectsAllKeys ? [policies.allKeys] : [...preview.users, ...preview.groups.map(users.group)];
  return [
    policies.affects(affected.join(", ")),
    preview.becomesPublic ? policies.becomesPublic : policies.staysAsPublic,
    ...(["reads", "lists", "writes"] as const).flatMap(
      (kind) => preview.public?.[kind].map((pattern) => `${policies.everyoneMay[kind]} ${pattern}`) ?? [],
    ),
  ];
}

async function changeHolder(
  session: Session,
  verb: "attach" | "detach",
  name: string,
  { user, group }: HolderOptions,
): Promise<void> {
  const { output, signal } = session;
  const { policies: texts } = output.texts;
  const holder = user ?? group;
  if (holder === undefined) throw new CommandError("usage", texts.needsHolder);
  const client = session.client();
  const { users, groups } = await client.policies.get(name, { signal });
  // A user who has the policy through a group keeps it, and that must not look like a success.
  if (verb === "detach" && !(user === undefined ? groups : users).includes(holder))
    throw new CommandError("conflict", texts.notAttached(name, holder), texts.listHint);
  const edit = { [verb]: [name] };
  await (user === undefined ? client.setGroup(holder, edit, { signal }) : client.setUser(holder, edit, { signal }));
  output.result({ name, user, group, attached: verb === "attach" }, texts[`${verb}ed`](name, holder));
  if (verb === "attach" || user === undefined) return;
  const { groups: joined = [] } = await client.user(user, { signal });
  for (const through of joined.filter((each) => groups.includes(each)))
    output.warning({ warning: "still-attached", user, group: through }, texts.keptThrough(user, through));
}
