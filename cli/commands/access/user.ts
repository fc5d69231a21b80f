/** `deposito user add|ls|can|set|remove|password`: manages the people who share a client's files. */

import type { Command } from "commander";
import { actions, allows, rightsToSend } from "../../../client/base/rights.ts";
import { timeText } from "../../../client/display/format.ts";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { Right, User } from "../../../client/index.ts";
import { readAll, userList } from "../../../client/operations/lists.ts";
import { clusterCommand, type Hints } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import {
  describeRight,
  givenRights,
  parseFolder,
  type RightOptions,
  repeated,
  withoutFolders,
  withRightOptions,
} from "../../options/right-options.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import {
  type NewPassword,
  type PasswordOptions,
  readNewPassword,
  withPasswordOptions,
} from "../../options/secret-input.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { Cells, Output } from "../../output/output.ts";
import { publicEndpoints } from "../../profile/public-endpoints.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { describeExceptions } from "./policy.ts";
import { addUserCan } from "./user-can.ts";

type AddOptions = CommonOptions & RightOptions & PasswordOptions & { readonly admin?: boolean };

interface KeyOptions {
  readonly removeKeys?: boolean;
  readonly keepKeys?: boolean;
}

interface SetOptions extends AddOptions, KeyOptions {
  readonly revoke?: readonly string[];
  readonly password?: boolean;
  readonly disable?: boolean;
  readonly enable?: boolean;
  readonly signOut?: boolean;
}

const hints: Hints = ({ users }) => ({
  "key-not-found": users.listHint,
  "name-taken": users.takenHint,
  forbidden: users.forbiddenHint,
});

const adminHelp = "make the user an administrator, who may do everything that you may";
const removeKeysHelp = "remove the keys that the user made as an administrator";
const keepKeysHelp = "let those keys keep their access";
const keyRules = { "--remove-keys": "always", "--keep-keys": { conflicts: ["--remove-keys"] } } as const;

export function addUser(program: Command): void {
  const user = program
    .command("user")
    .summary("manage users, their passwords and their rights")
    .description(
      "A user has a name, a password, and rights on some of the client's folders. Name and password work in the " +
        "console, with deposito login --user, and as S3's access key and secret key.",
    );
  clusterCommand(
    withPasswordOptions(withRightOptions(user.command("add <user>")))
      .option("--admin", adminHelp)
      .summary("add a user")
      .description(
        "Adds a user, and asks for the password; without a terminal, generates one. Each right can be repeated, " +
          "and covers the subfolders. / is all files.\n" +
          "  deposito user add ana --read photos --write docs --add inbox",
      ),
    { "--admin": "always" },
  ).run(add, hints);
  clusterCommand(
    user
      .command("ls")
      .summary("list the users")
      .description(
        "Lists the users and their rights. A person from the identity provider has a generated id, and their name as its label. A user sees no others.",
      )
      .addOption(searchOption("users whose name or label")),
    { "--search": "always" },
  ).run(list, hints);
  addUserCan(user);
  clusterCommand(
    withPasswordOptions(
      withRightOptions(user.command("set <user>"))
        .option("--revoke <folder>", "take away the rights on this folder and inside it", repeated(parseFolder))
        .option("--password", "ask for a new password"),
    )
      .summary("change a user's rights or password, or disable the user")
      .description(
        "For each folder that you name, replaces the user's rights on it and inside it. Keeps the rights on other " +
          "folders, and attached policies; --revoke fails if these still give access. A new password and --disable end the user's sessions.\n" +
          "  deposito user set ana --write photos --revoke inbox\n" +
          "  deposito user set ana --revoke / --read docs    # only this right remains",
      )
      .option("--admin", adminHelp)
      .option("--no-admin", "make an administrator an ordinary user again")
      .option("--disable", "refuse the user's requests")
      .option("--enable", "accept the user's requests again")
      .option("--remove-keys", removeKeysHelp)
      .option("--keep-keys", keepKeysHelp)
      .option("--sign-out", "end the user's sessions, temporary keys and links to single files"),
    {
      "--revoke": "always",
      "--admin": "always",
      "--no-admin": "always",
      "--password": { conflicts: ["--password-file", "--generate-password"] },
      "--disable": { conflicts: ["--enable"] },
      "--enable": "always",
      "--sign-out": "always",
      ...keyRules,
    },
  ).run(set, hints);
  clusterCommand(
    user
      .command("remove <user>")
      .summary("remove a user; the files stay")
      .description("Removes a user with their sessions and keys. The files stay.")
      .option("--remove-keys", removeKeysHelp)
      .option("--keep-keys", keepKeysHelp)
      .option("-f, --force", "skip the confirmation"),
    { "--force": "always", ...keyRules },
  ).run(remove, hints);
  clusterCommand(
    withPasswordOptions(user.command("password"))
      .summary("change your own password")
      .description("Asks for your new password, and saves it in your profiles. Your sessions in the console end."),
  ).run(changeOwnPassword);
}

async function add(session: Session, name: string, options: AddOptions): Promise<void> {
  const { output, signal } = session;
  const { users } = output.texts;
  const client = session.client();
  const rights = rightsToSend(givenRights(options));
  const { admin } = options;
  const chosen = await readNewPassword(session, options, { mayGenerate: true });
  await printUser(output, await client.addUser({ name, password: chosen.password, rights, admin }, { signal }), chosen);
  if (rights.length === 0 && !admin) output.note(users.noRights(shellQuote(name)));
  const [address = ""] = await publicEndpoints(session, client);
  output.note(users.signIn(`deposito login ${shellQuote(address)} --user ${shellQuote(name)}`));
}

async function list(session: Session, { search }: SearchOptions): Promise<void> {
  const { output, signal } = session;
  const users = await readAll(userList(session.client()), { search, signal });
  const hasPeople = users.some(({ person }) => person !== undefined);
  await output.list(users, (user) => cellsOf(output, user, hasPeople));
  if (users.length === 0 && search === undefined) output.note(output.texts.users.none);
}

async function set(session: Session, name: string, options: SetOptions): Promise<void> {
  const { output, signal } = session;
  const { users } = output.texts;
  const { revoke = [], disable = false, enable = false, signOut, admin, removeKeys } = options;
  const given = givenRights(options);
  const folders = [...new Set([...revoke, ...given.map(({ prefix }) => prefix)])];
  const hasPassword = (options.password ?? options.passwordFile ?? options.generatePassword) !== undefined;
  if (folders.length === 0 && !hasPassword && !disable && !enable && !signOut && !removeKeys && admin === undefined)
    throw new CommandError("usage", users.nothingToChange, users.nothingToChangeHint);
  const client = session.client();
  const removed = await keysEndedByEdit(session, name, options);
  // Asked first, so that the rights are not read minutes before they are written.
  const chosen = hasPassword ? await readNewPassword(session, options, { mayGenerate: false }) : undefined;
  const before = folders.length === 0 ? undefined : (await client.user(name, { signal })).rights;
  // A mistyped folder must not look like a success while the intended one stays open.
  const mistyped = revoke.find((folder) => folder !== "" && !before?.some(({ prefix }) => prefix.startsWith(folder)));
  if (mistyped !== undefined) throw new CommandError("conflict", users.nothingToRevoke(name, mistyped), users.listHint);
  const edit = {
    rights: before && rightsToSend([...withoutFolders(before, folders), ...given]),
    ifRights: before,
    password: chosen?.password,
    disabled: disable || enable ? disable : undefined,
    signOut,
    admin,
    removeKeys: keyChoiceOf(options),
  };
  const user = await client.setUser(name, edit, { signal });
  await printUser(output, user, chosen);
  reportRemovedKeys(output, removed);
  if (admin === false || (disable && user.admin)) output.note(users.othersStay);
  if (signOut && !user.disabled) output.note(users.signedOut(user.person?.displayName ?? user.name));
  for (const folder of folders) reportWiderRights(session, user, folder, given, revoke.includes(folder));
}

function keyChoiceOf({ removeKeys, keepKeys }: KeyOptions): boolean | undefined {
  return keepKeys ? false : removeKeys;
}

/**
 * For a user who loses access: returns the keys that will be removed too. `--force` does not keep them, because every
 * script that removes a user has that option. @throws {CommandError} `usage` if no option says what becomes of them
 */
function keysToRemove({ output }: Session, user: User, options: KeyOptions): readonly string[] | undefined {
  const { name, lastingKeys: keys } = user;
  const { users } = output.texts;
  if (keys !== undefined && keyChoiceOf(options) === undefined)
    throw new CommandError("usage", users.keysWouldStay(name, keys.join(", ")), users.keysHint);
  return options.removeKeys ? keys : undefined;
}

async function keysEndedByEdit(
  session: Session,
  name: string,
  options: SetOptions,
): Promise<readonly string[] | undefined> {
  const { disable, admin, removeKeys } = options;
  if (!disable && admin !== false && !removeKeys) return undefined;
  const user = await session.client().user(name, { signal: session.signal });
  const losesAccess = (disable && !user.disabled) || (admin === false && user.admin);
  return losesAccess || removeKeys ? keysToRemove(session, user, options) : undefined;
}

function reportRemovedKeys(output: Output, keys: readonly string[] | undefined): void {
  if (keys !== undefined) output.note(output.texts.users.keysRemoved(keys.join(", ")));
}

/** Rights only add up, so a folder cannot be closed below one that is open. A revocation has then failed. */
function reportWiderRights(
  session: Session,
  user: User,
  folder: string,
  given: readonly Right[],
  isRevoked: boolean,
): void {
  const { output } = session;
  const inside = user.effectiveRights.map(({ prefix }) => prefix).filter((prefix) => prefix.startsWith(folder));
  const wider = actions.filter((action) =>
    [folder, ...inside].some((name) => allows(user.effectiveRights, action, name) && !allows(given, action, name)),
  );
  if (wider.length === 0) return;
  const message = output.texts.users.stillAllowed(user.name, folder || "/", wider.join(", "));
  output.warning({ warning: "stillAllowed", folder, actions: wider }, message);
  if (isRevoked) session.setExitReason("conflict");
}

async function remove(session: Session, typedName: string, options: CommonOptions & KeyOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const { users } = texts;
  const client = session.client();
  const user = await client.user(typedName, { signal });
  const { name, person, admin } = user;
  const removeKeys = keyChoiceOf(options);
  const removed = keysToRemove(session, user, options);
  await requireConsent(session, [
    person === undefined ? users.removal(name) : users.personRemoval(person.displayName),
    ...(removed === undefined ? [] : [users.keysWillGo(removed.join(", "))]),
  ]);
  await client.removeUser(name, { signal, removeKeys });
  output.result(
    { name, removed: true, ...(removeKeys && { removedKeys: removed ?? [] }) },
    `${texts.outcomes.removed}  ${name}`,
  );
  reportRemovedKeys(output, removed);
  if (admin) output.note(users.othersStay);
}

async function changeOwnPassword(session: Session, options: PasswordOptions): Promise<void> {
  const { output, profiles } = session;
  const { users } = output.texts;
  const client = session.client();
  const { user: name } = await client.account({ signal: session.signal });
  if (name === undefined) throw new CommandError("usage", users.notUser, users.notUserHint);
  const { password, isGenerated } = await readNewPassword(session, options, { mayGenerate: false });
  const login = session.login();
  // No abort signal: the new password must be shown and saved once it may have taken effect.
  await client.changePassword({ current: login.secret, password });
  const lines = [users.passwordChanged(name), ...(isGenerated ? [users.generated(password)] : [])];
  output.result({ name, password: isGenerated ? password : undefined }, lines);
  profiles.replaceSecret(login, password);
  if (process.env["DEPOSITO_CLIENT_SECRET"]?.trim() === login.secret) output.note(users.updateVariable);
}

/** Whoever chose the password has it, and the output may go to a log. So only a generated one is printed. */
async function printUser(output: Output, user: User, chosen: NewPassword | undefined): Promise<void> {
  const password = chosen?.isGenerated === true ? chosen.password : undefined;
  await output.list([{ ...user, password }], () => cellsOf(output, user));
  if (password === undefined || output.isJson) return;
  output.result(password, output.texts.users.generated(password));
  output.note(output.texts.users.shownOnce);
}

function cellsOf(output: Output, user: User, hasLabel = user.person !== undefined): Cells {
  const { users, clientStates } = output.texts;
  const obstacle = user.disabled ? clientStates.disabled : user.hasPublishedPassword && users.publishedPassword;
  return {
    user: user.name,
    ...(hasLabel && { label: user.person?.displayName }),
    state: obstacle === false ? clientStates.active : output.styled("red", obstacle),
    lastUsed: user.lastUsedAt && timeText(user.lastUsedAt),
    rights:
      [
        ...(user.admin ? [users.administrator(user.adminThrough)] : []),
        ...user.rights.map(describeRight),
        ...user.policies.map(users.policy),
        ...(user.groups ?? []).map(users.group),
        ...describeExceptions(output, user.exceptions),
      ].join(", ") || null,
  };
}
