/** `deposito group add|ls|set|remove`: manages groups, which give their policies to their members. */

import type { Command } from "commander";
import type { Group } from "../../../client/index.ts";
import { groupList, readAll } from "../../../client/operations/lists.ts";
import { clusterCommand, type Hints } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { repeated } from "../../options/right-options.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import type { Output } from "../../output/output.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface AddOptions extends CommonOptions {
  readonly member?: readonly string[];
  readonly policy?: readonly string[];
}

interface SetOptions extends AddOptions {
  readonly removeMember?: readonly string[];
  readonly removePolicy?: readonly string[];
  readonly disable?: true;
  readonly enable?: true;
}

const names = repeated(String);
const addRules = { "--member": "always", "--policy": "always" } as const;

const hints: Hints = ({ groups }) => ({
  "key-not-found": groups.listHint,
  "name-taken": groups.changeHint,
  "precondition-failed": groups.changeHint,
  forbidden: groups.forbiddenHint,
});

export function addGroup(program: Command): void {
  const group = program
    .command("group")
    .summary("manage groups of users")
    .description(
      "The members of a group get its policies, in addition to their own rights. deposito policy manages policies.",
    );
  clusterCommand(
    withAddOptions(group.command("add <group>"))
      .summary("add a group")
      .description("Adds a group.\n  deposito group add staff --member ana --member bob --policy readwrite"),
    addRules,
  ).run(async (session, name: string, options: AddOptions) => {
    const wanted = { name, members: options.member, policies: options.policy };
    await print(session.output, [await session.client().addGroup(wanted, { signal: session.signal })]);
  }, hints);
  clusterCommand(
    group
      .command("ls")
      .summary("list the groups")
      .description("Lists the groups, their members and their policies.")
      .addOption(searchOption("groups whose name")),
    { "--search": "always" },
  ).run(list, hints);
  clusterCommand(
    withAddOptions(group.command("set <group>"))
      .summary("change a group's members or policies, or disable the group")
      .description("Changes a group. The members and policies that you do not name stay.")
      .option("--remove-member <user>", "take this user out of the group; repeat it for several", names)
      .option("--remove-policy <policy>", "detach this policy; repeat it for several", names)
      .option("--disable", "take all rights from the members, their own too")
      .option("--enable", "give the members their rights again"),
    {
      ...addRules,
      "--remove-member": "always",
      "--remove-policy": "always",
      "--disable": { conflicts: ["--enable"] },
      "--enable": "always",
    },
  ).run(set, hints);
  clusterCommand(
    group
      .command("remove <group>")
      .summary("remove a group that has no members")
      .description("Removes a group. First take its members out, with deposito group set --remove-member."),
  ).run(async (session, name: string) => {
    const { output, signal } = session;
    await session.client().removeGroup(name, { signal });
    output.result({ name, removed: true }, `${output.texts.outcomes.removed}  ${name}`);
  }, hints);
}

function withAddOptions(command: Command): Command {
  return command
    .option("--member <user>", "add this user to the group; repeat it for several", names)
    .option("--policy <policy>", "attach this policy, such as readwrite; repeat it for several", names);
}

async function list(session: Session, { search }: SearchOptions): Promise<void> {
  const { output, signal } = session;
  const client = session.client();
  const groups: Group[] = [];
  // A page names only the first members of a large group.
  for (const { memberCount = 0, ...group } of await readAll(groupList(client), { search, signal }))
    groups.push(memberCount > group.members.length ? await client.group(group.name, { signal }) : group);
  await print(output, groups);
  if (groups.length === 0 && search === undefined) output.note(output.texts.groups.none);
}

async function set(session: Session, name: string, options: SetOptions): Promise<void> {
  const { output, signal } = session;
  const edit = {
    addMembers: options.member,
    removeMembers: options.removeMember,
    attach: options.policy,
    detach: options.removePolicy,
    disabled: options.enable ? false : options.disable,
  };
  if (Object.values(edit).every((value) => value === undefined))
    throw new CommandError("usage", output.texts.users.nothingToChange, output.texts.groups.nothingToChangeHint);
  await print(output, [await session.client().setGroup(name, edit, { signal })]);
}

function print(output: Output, groups: readonly Group[]): Promise<void> {
  const { clientStates } = output.texts;
  return output.list(groups, ({ name, disabled, policies, members }) => ({
    group: name,
    state: disabled ? output.styled("red", clientStates.disabled) : clientStates.active,
    policies: policies.join(", ") || null,
    members: members.join(", ") || null,
  }));
}
