/**
 * `deposito key add|ls|remove`: manages a client's access keys, which can be limited by folder, permission and time.
 */

import { type Command, Option } from "commander";
import { timeText } from "../../../client/display/format.ts";
import type { NewKey } from "../../../client/index.ts";
import { keyList, readAll } from "../../../client/operations/lists.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { toFolderPrefix } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { type SearchOptions, searchOption } from "../../options/search-option.ts";
import { readChosenSecret } from "../../options/secret-input.ts";
import type { CommonOptions } from "../../session.ts";
import { describeExceptions } from "./policy.ts";

interface AddOptions extends CommonOptions {
  readonly can: NewKey["can"];
  readonly folder?: readonly string[];
  readonly id?: string;
  readonly secretFile?: string;
  readonly expires?: number;
  readonly admin?: boolean;
}

const maxDays = 3650;

export function addKey(program: Command): void {
  const key = program
    .command("key")
    .summary("create, list and remove keys for programs")
    .description(
      "Manages keys, so that programs need neither a password nor the client's secret. A user manages keys for their own programs, which never have more rights than the user.",
    );
  clusterCommand(
    key
      .command("add [label]")
      .summary("create a key; its secret is shown only once")
      .description(
        "Creates a key and prints its id and, unless you chose it, its secret. S3 programs take them as access key and secret key, and deposito login as user and password.",
      )
      .addOption(
        new Option("--can <right>", "read: read-only; add: create new files only; write: also replace and delete")
          .choices(["read", "add", "write"])
          .makeOptionMandatory(),
      )
      .option(
        "--folder <folder>",
        "limit the key to this folder, such as photos/, or / for all files; repeat it for several",
        (text: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), toFolderPrefix(text)],
      )
      .option("--id <id>", "choose the key's id, 3 or more characters")
      .option(
        "--secret-file <file>",
        "choose its secret, 8 or more characters: read it from this file, or with - from standard input or a prompt",
      )
      .option("--expires <time>", "expire the key after this time, such as 12h or 30d", durationParser(maxDays))
      .option(
        "--admin",
        "also let the key manage users and keys, set rules and publish; needs --can write on all files",
      )
      .option("--no-admin", "the default: the key only reads and changes files"),
    {
      "--can": "always",
      "--folder": "always",
      "--id": "always",
      "--secret-file": { needs: ["--id"] },
      "--expires": "always",
      "--admin": "always",
      "--no-admin": "always",
    },
  ).run(async (session, label: string | undefined, options: AddOptions) => {
    const { can, folder: folders = [], id: keyId, secretFile, expires, admin = false } = options;
    const secret =
      secretFile === undefined
        ? undefined
        : await readChosenSecret(session, secretFile, session.output.texts.questions.keySecret);
    const scope =
      folders.length > 1 && !folders.includes("")
        ? { folders: [...folders] }
        : { folder: folders.includes("") ? undefined : folders[0] };
    const endsAt = expires === undefined ? null : new Date(Date.now() + expires * 1000).toISOString();
    const created = await session
      .client()
      .addKey({ label, can, ...scope, endsAt, keyId, secret, admin }, { signal: session.signal });
    // Whoever chose the secret has it, and the output may go to a log.
    if (secret === undefined) session.output.result(created, [created.keyId, created.secret]);
    else session.output.result({ ...created, secret: undefined }, created.keyId);
  });
  clusterCommand(
    key
      .command("ls")
      .summary("list the keys")
      .description(
        "Lists the client's keys, without their secrets. A user sees their own keys. A key that is not an administrator's key sees only its own rights.",
      )
      .addOption(searchOption("keys whose id or label")),
    { "--search": "always" },
  ).run(async (session, { search }: SearchOptions) => {
    const { output, signal } = session;
    const keys = await readAll(keyList(session.client()), { search, signal });
    const hasServiceAccounts = keys.some(({ user }) => user !== undefined);
    const hasExceptions = keys.some(({ exceptions }) => exceptions !== undefined);
    const hasParentKeys = keys.some(({ parentKey }) => parentKey !== undefined);
    const hasMakers = keys.some(({ madeBy }) => madeBy !== undefined);
    await output.list(keys, (listed) => ({
      key: listed.keyId,
      label: listed.label,
      can: listed.admin ? `${listed.can}, admin` : listed.can,
      ...(listed.disabled && { can: output.styled("red", output.texts.clientStates.disabled) }),
      folder: listed.folder || null,
      ends: listed.endsAt && timeText(listed.endsAt),
      lastUsed: listed.lastUsedAt && timeText(listed.lastUsedAt),
      ...(hasServiceAccounts && {
        user: listed.userDisplayName === undefined ? listed.user : `${listed.userDisplayName} (${listed.user})`,
      }),
      ...(hasParentKeys && { parentKey: listed.parentKey }),
      ...(hasExceptions && { except: describeExceptions(output, listed.exceptions).join(", ") || null }),
      ...(hasMakers && { madeBy: listed.madeBy }),
    }));
  });
  clusterCommand(
    key
      .command("remove <key>")
      .summary("remove a key")
      .description(
        "Removes a key by its id. The key and the keys that belong to it stop working, and their requests in flight are aborted.",
      ),
  ).run(async (session, id: string) => {
    await session.client().removeKey(id, { signal: session.signal });
    session.output.result({ keyId: id, removed: true }, id);
  });
}
