/** `deposito reset`: empties the directories of a stopped server. `rm -r DIR/*` would leave its hidden folder. */

import type { Command } from "commander";
import { DepositoError } from "../../../node/base/errors.ts";
import { CommandError } from "../../errors/command-error.ts";
import { withOptionRules } from "../../options/option-rules.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import { inSession, type Session } from "../../session.ts";

export function addReset(program: Command): void {
  const command = program
    .command("reset <dir...>")
    .summary("empty the directory of a stopped server, so that it can join as a new one")
    .description(
      "Deletes all that deposito server has stored in dir: its identity, metadata and replicas. Use it on a clone, on " +
        "an older copy, or after deposito node remove.",
    )
    .option("-f, --force", "skip the confirmation");
  withOptionRules(command, { "--force": "always" }).action((directories: string[], { force }: { force?: boolean }) =>
    inSession({}, (session) =>
      reset(session, directories, force === true).catch((error: unknown) => {
        throw error instanceof DepositoError ? new CommandError("failed", error.message) : error;
      }),
    ),
  );
}

async function reset(session: Session, directories: readonly string[], isForced: boolean): Promise<void> {
  const { output } = session;
  const texts = output.texts.joining;
  const { findServerDirectory } = await import("../../server/directory/server-directory.ts");
  const { resetDirectory } = await import("../../server/directory/reset-directory.ts");
  const servers = directories.map((directory) => {
    const found = findServerDirectory(directory);
    if (found === undefined) throw new CommandError("usage", texts.nothingToReset(directory));
    return found;
  });
  if (!isForced) {
    const held = servers.map(({ layout, facts }) => texts.holdsNode(layout.root, facts.nodeId, facts.cluster));
    if (!canPrompt(session)) throw new CommandError("usage", [...held, texts.resetRisk], texts.resetNeedsForce);
    if (!(await confirm(session, [...held, texts.resetRisk, texts.confirmReset].join("\n")))) return;
  }
  for (const server of servers) {
    await resetDirectory(server);
    output.note(texts.wasReset(server.layout.root));
  }
}
