/** `deposito mv`: moves or renames a file or a folder within the cluster. */

import type { Command } from "commander";
import type { BatchingClient } from "../../../client/index.ts";
import { withCommonOptions } from "../../options/common-options.ts";
import { toAlreadyExistsError } from "../../remote/already-exists.ts";
import { isPreconditionFailure } from "../../remote/resolve-name.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
import { moveOrCopy } from "./move-or-copy.ts";

interface MvOptions extends CommonOptions {
  readonly new?: boolean;
}

export function addMv(program: Command): void {
  withCommonOptions(
    program
      .command("mv <name> <to>")
      .summary("move or rename a file or a folder")
      .description(
        "Moves or renames a file. A name that ends with / selects a folder and everything in it.\n" +
          "If <to> is a folder or ends with /, the file is moved into it. An existing file is replaced.\n" +
          "No data is copied, except in a bucket with S3 versioning, where the version also stays under its old name.",
      )
      .option("--new", "do not replace an existing file"),
    { "--new": "always" },
  ).action((name: string, to: string, options: MvOptions) =>
    inSession(options, (session) =>
      moveOrCopy(session, name, to, {
        command: "mv",
        verb: "moves",
        applyToFile: (from, destination, isInFolder) =>
          moveOne(session, isInFolder ? session.batch() : session.client(), from, destination, options),
      }),
    ),
  );
}

async function moveOne(
  session: Session,
  client: Pick<BatchingClient, "move">,
  name: string,
  to: string,
  options: MvOptions,
): Promise<void> {
  const { output, signal } = session;
  const { outcomes } = output.texts;
  const move = (overwrite: boolean | undefined) => client.move(name, to, { overwrite, signal });
  let replaced = false;
  // The response does not report whether a file was replaced, so try without overwriting first.
  const { version } = await move(false).catch((error: unknown) => {
    if (options.new === true) throw toAlreadyExistsError(error, to);
    if (!isPreconditionFailure(error)) throw error;
    replaced = true;
    return move(undefined);
  });
  const lines = [`${outcomes.moved}  ${name} → ${to}`, ...(replaced ? [`${outcomes.replaced}  ${to}`] : [])];
  output.result({ name, outcome: "moved", to, version, replaced }, lines);
}
