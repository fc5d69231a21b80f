/**
 * `deposito key add|ls|remove`: manages a client's access keys, which can be limited by folder, permission and time.
 */

import { type Command, Option } from "commander";
import type { NewKey } from "../../../client/index.ts";
import { toFolderPrefix, withCommonOptions } from "../../options/common-options.ts";
import { durationParser } from "../../options/duration.ts";
import { timeText } from "../../output/format.ts";
import { type CommonOptions, inSession } from "../../session.ts";

interface AddOptions extends CommonOptions {
  readonly can: NewKey["can"];
  readonly folder?: string;
  readonly expires?: number;
}

const maxDays = 3650;

export function addKey(program: Command): void {
  const key = program
    .command("key")
    .summary("create, list and remove limited access keys")
    .description("Manages access keys for programs and people that should not have the client's full-access secret.");
  withCommonOptions(
    key
      .command("add [label]")
      .summary("create a key; its secret is shown only once")
      .description(
        "Creates a key and prints its id and secret. Use them in place of the client's id and secret, also for S3.",
      )
      .addOption(
        new Option("--can <right>", "read: read-only; add: create new files only; write: full access")
          .choices(["read", "add", "write"])
          .makeOptionMandatory(),
      )
      .option("--folder <folder>", "limit the key to this folder, such as photos/", toFolderPrefix)
      .option("--expires <time>", "expire the key after this time, such as 12h or 30d", durationParser(maxDays)),
    { "--can": "always", "--folder": "always", "--expires": "always" },
  ).action((label: string | undefined, options: AddOptions) =>
    inSession(options, async (session) => {
      const { can, folder = "", expires } = options;
      const endsAt = expires === undefined ? null : new Date(Date.now() + expires * 1000).toISOString();
      const created = await session.client().addKey({ label, can, folder, endsAt }, { signal: session.signal });
      session.output.result(created, [created.keyId, created.secret]);
    }),
  );
  withCommonOptions(
    key
      .command("ls")
      .summary("list the keys")
      .description("Lists the client's keys, without their secrets. A restricted key sees only its own permissions."),
  ).action((options: CommonOptions) =>
    inSession(options, async (session) => {
      const { output, signal } = session;
      await output.list(
        await session.client().keys({ signal }),
        ({ keyId, label, can, folder, endsAt, lastUsedAt }) => ({
          key: keyId,
          label,
          can,
          folder: folder || null,
          ends: endsAt && timeText(endsAt),
          lastUsed: lastUsedAt && timeText(lastUsedAt),
        }),
      );
    }),
  );
  withCommonOptions(
    key
      .command("remove <key>")
      .summary("remove a key")
      .description("Removes a key by its id. The key stops working, and its requests in flight are aborted."),
  ).action((id: string, options: CommonOptions) =>
    inSession(options, async (session) => {
      await session.client().removeKey(id, { signal: session.signal });
      session.output.result({ keyId: id, removed: true }, id);
    }),
  );
}
