/** `deposito remote prune`: deletes the backups and objects on a remote that the cluster does not know. */

import type { Command } from "commander";
import { timeText } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { RemotePruning } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { withCommonOptions } from "../../options/common-options.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

interface PruneOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

export function addRemotePrune(remote: Command): void {
  const command = remote
    .command("prune <name>")
    .summary("delete what the cluster does not know on a remote")
    .description(
      "Deletes the backups and objects that this cluster did not write, or has forgotten in a rollback. After a " +
        "restore or a take-over, they may hold the only copy of files.",
    )
    .option("--dry-run", "only list what would be deleted")
    .option("-f, --force", "skip the confirmation");
  withCommonOptions(command, { "--dry-run": { conflicts: ["--force"] }, "--force": "always" }).action(
    (name: string, options: PruneOptions) => inSession(options, (session) => prune(session, name, options)),
  );
}

async function prune(session: Session, name: string, { dryRun = false, force }: PruneOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts } = output.texts;
  const { remotes } = session.operator();
  if (!dryRun && force !== true) {
    const plan = await remotes.prune(name, { dryRun: true, signal });
    const lines = [...describe(session, plan, true), texts.pruneRisk];
    if (plan.backups.length + plan.objects > 0) {
      if (!canPrompt(session)) throw new CommandError("usage", lines, texts.pruneNeedsForce);
      if (!(await confirm(session, [...lines, texts.confirmPrune].join("\n")))) return;
    }
  }
  const result = await remotes.prune(name, { dryRun, signal });
  output.result({ name, dryRun, ...result }, describe(session, result, dryRun));
  if (result.keptFor.length > 0)
    throw new CommandError("conflict", texts.objectsKept(result.keptFor.join(", ")), texts.objectsKeptHint);
}

function describe({ output }: Session, { backups, objects, bytes }: RemotePruning, isPlan: boolean): string[] {
  const { remotes: texts, locale } = output.texts;
  return [
    (isPlan ? texts.wouldPrune : texts.pruned)(backups.length, objects, sizeText(bytes, locale)),
    ...backups.map(({ id, at, bytes }) => `  ${id}  ${at === null ? "?" : timeText(at)}  ${sizeText(bytes, locale)}`),
  ];
}
