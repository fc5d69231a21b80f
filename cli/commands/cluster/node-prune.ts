/** `deposito node prune`: deletes the blobs that a restore has set aside on some nodes. */

import type { Command } from "commander";
import { sizeText } from "../../../client/display/sizes.ts";
import type { NodePruning } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface PruneOptions extends CommonOptions {
  readonly dryRun?: boolean;
}

export function addNodePrune(node: Command): void {
  const command = node
    .command("prune <ids...>")
    .summary("delete what a restore has set aside on nodes")
    .description(
      "Deletes the file data on these nodes that the restored backup does not know. It may be the only copy of files " +
        "that were written after the backup, which a newer backup would bring back. Also ends the pause of " +
        "the folder rules that a restore begins.",
    )
    .option("--dry-run", "only show what would be deleted")
    .option("-f, --force", "skip the confirmation");
  clusterCommand(command, { "--dry-run": { conflicts: ["--force"] }, "--force": "always" }).run(prune);
}

async function prune(session: Session, ids: readonly string[], { dryRun = false }: PruneOptions): Promise<void> {
  const { output, signal } = session;
  const { nodePrune: texts } = output.texts;
  const operator = session.operator();
  // Also with --force, so that a mistyped id stops the command before it has deleted anything.
  const plans = await Promise.all([...new Set(ids)].map((id) => operator.pruneNode(id, { dryRun: true, signal })));
  if (!dryRun && plans.some(({ blobs }) => blobs > 0))
    await requireConsent(session, [...plans.map((plan) => describe(session, plan, true)), texts.risk]);
  for (const plan of plans) {
    const result = dryRun ? plan : await operator.pruneNode(plan.id, { signal });
    output.result({ ...result, dryRun }, describe(session, result, dryRun));
  }
  if (!dryRun) output.note(texts.rulesResume);
}

function describe({ output }: Session, { id, blobs, bytes }: NodePruning, isPlan: boolean): string {
  const { nodePrune: texts, locale } = output.texts;
  if (blobs === 0) return `${id}  ${texts.nothing}`;
  return `${id}  ${(isPlan ? texts.wouldDelete : texts.deleting)(texts.blobs(blobs, sizeText(bytes, locale)))}`;
}
