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
    .summary("make, list and remove keys for some files, rights or time")
    .description("Keys for programs and people that need not have the secret which opens everything.");
  withCommonOptions(
    key
      .command("add [label]")
      .summary("make a key; its secret is shown this once")
      .description("Prints the id and the secret of a new key, which stand for the client's own, also for S3.")
      .addOption(
        new Option("--can <right>", "read; add, under new names only; or write, which is all")
          .choices(["read", "add", "write"])
          .makeOptionMandatory(),
      )
      .option("--folder <folder>", "only files in it, such as photos/", toFolderPrefix)
      .option("--expires <time>", "when it ends, such as 12h or 30d", durationParser(maxDays)),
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
      .description("Lists the client's keys, without their secrets. With a limited key: what that key may do."),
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
      .description("Removes a key, by its id: it opens nothing any more, and what it has under way is cut off."),
  ).action((id: string, options: CommonOptions) =>
    inSession(options, async (session) => {
      await session.client().removeKey(id, { signal: session.signal });
      session.output.result({ keyId: id, removed: true }, id);
    }),
  );
}
