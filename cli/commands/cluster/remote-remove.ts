/** `deposito remote remove`: brings a remote's replicas back to the nodes, or gives up a remote that is gone. */

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { consequenceText } from "../../../client/display/consequences/texts.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { RemoteRemoval } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { type WaitOptions, withWait } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { waitTimeoutError } from "../../stored-files/replica-status.ts";
import { findStore } from "./find-store.ts";

interface RemoveOptions extends CommonOptions, WaitOptions {
  readonly cancel?: boolean;
  readonly dryRun?: boolean;
  readonly acceptDataLoss?: boolean;
  readonly delete?: boolean;
}

const pollMs = 500;

export function addRemoteRemove(remote: Command): void {
  const command = remote
    .command("remove <name>")
    .summary("bring a remote's replicas back, and remove it")
    .description(
      "Moves the remote's replicas to the nodes, and then forgets the remote. Its objects and recovery points stay " +
        "there, unless you give --delete. Soon after a start or an election, a deletion first waits 150 s for a " +
        "running copy of the cluster to object.",
    )
    .option("--dry-run", "only show the rules that name it, and what would return or be lost")
    .option("--delete", "also delete its objects and recovery points")
    .option("-f, --force", "skip the confirmation")
    .option("--cancel", "stop the removal; the remote takes replicas again")
    .option("--accept-data-loss", "the remote will never return: give up the files that only it holds");
  clusterCommand(withWait(command, "wait until the remote has been removed"), {
    "--dry-run": { conflicts: ["--wait", "--wait-limit"] },
    "--cancel": { conflicts: ["--wait", "--wait-limit", "--dry-run", "--accept-data-loss"] },
    "--delete": { conflicts: ["--cancel", "--accept-data-loss"] },
    "--accept-data-loss": "always",
    "--force": { conflicts: ["--dry-run", "--cancel"] },
  }).run(remove);
}

async function remove(session: Session, name: string, options: RemoveOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts } = output.texts;
  const { remotes } = session.operator();
  const { dryRun, acceptDataLoss } = options;
  if (options.cancel === true) return output.result(await remotes.cancelRemoval(name, { signal }), texts.kept(name));
  const request = { acceptDataLoss, deleteObjects: options.delete, signal };
  const plan = await remotes.remove(name, { ...request, dryRun: true });
  if (plan.mirrors !== undefined && !acceptDataLoss)
    throw new CommandError(
      "conflict",
      texts.hasMirrors(plan.name, plan.mirrors.join(", ")),
      texts.hasMirrorsHint(plan.name, plan.mirrors[0] ?? ""),
    );
  // The mirror holds backups that this cluster does not know, so --delete could not empty it.
  if (plan.mirrorOf !== undefined && plan.leavesObjects && options.delete)
    throw new CommandError(
      "conflict",
      output.texts.mirrors.hasUnknown(name),
      output.texts.mirrors.hasUnknownHint(name),
    );
  if (dryRun) return showPlan(session, plan, options);
  if (acceptDataLoss && plan.onlyThere.files > 0)
    await requireConsent(session, describe(session, plan, { ...options, dryRun: true }));
  const removal = await remotes.remove(name, request);
  const lines = describe(session, removal, options);
  if (options.wait !== true || removal.state === "removed") return output.result(jsonOf(removal), lines);
  for (const line of lines) output.note(line);
  const { leavesObjects } = await waitUntilRemoved(session, removal, options);
  output.result(jsonOf({ ...removal, state: "removed", leavesObjects }), texts.removed(removal.name));
  if (leavesObjects && options.delete)
    throw new CommandError("conflict", texts.objectsLeft(removal.name), texts.objectsLeftHint);
}

function jsonOf(removal: RemoteRemoval): RemoteRemoval & { readonly done: boolean } {
  return { ...removal, done: removal.state === "removed" };
}

function showPlan(session: Session, plan: RemoteRemoval, options: RemoveOptions): void {
  const { output } = session;
  const { remotes: texts, locale } = output.texts;
  const consequences = (plan.consequences ?? []).map((each) => consequenceText(each, locale));
  output.result(jsonOf(plan), [...describe(session, plan, options), ...consequences]);
  if (plan.lacksSpace && !options.acceptDataLoss) throw new CommandError("unsafe", texts.noRoom, texts.noRoomHint);
}

function describe({ output }: Session, removal: RemoteRemoval, { dryRun, acceptDataLoss }: RemoveOptions): string[] {
  const { remotes: texts, locale } = output.texts;
  const { name, stored, onlyThere, ruleCount, rules, mirrors } = removal;
  const size = sizeText(stored.bytes, locale);
  const named = rules.map(({ clientId, folder }) => `  ${clientId}  ${folder || "/"}`);
  const ruleLines =
    ruleCount === 0 ? [] : [texts.namedBy(ruleCount), ...named, ...(ruleCount > rules.length ? ["  …"] : [])];
  if (acceptDataLoss)
    return [
      ...(dryRun ? [texts.wouldLose(onlyThere.files)] : [`${name}  ${texts.states.lost}`, texts.lost(onlyThere.files)]),
      ...(mirrors === undefined ? [] : [texts.forgetsMirrors(mirrors.join(", "))]),
      ...(mirrors !== undefined && dryRun ? [texts.promoteInstead(mirrors[0] ?? "")] : []),
      ...ruleLines,
    ];
  const state = dryRun ? texts.wouldDrain(stored.files, size) : texts.draining(name, stored.files, size);
  const space = texts.space(sizeText(removal.neededBytes, locale), sizeText(removal.freeBytes, locale));
  // `detaches`: nothing is deleted on the remote. `leavesObjects` alone: the deletion spares what others may need.
  const objects = removal.detaches
    ? texts.detaches
    : removal.leavesObjects
      ? texts.objectsStay
      : texts.deletesObjects(name);
  if (removal.mirrorOf !== undefined)
    return [removal.state === "removed" ? texts.removed(name) : texts.endsMirror(name, removal.mirrorOf), objects];
  if (removal.backup && onlyThere.files === 0) return [texts.endsBackup(name, stored.files, size), objects];
  return [state, space, ...(onlyThere.files > 0 ? [texts.keepOneReplica(onlyThere.files)] : []), objects, ...ruleLines];
}

/** Polls until the remote is gone. Returns whether objects stay on it, as the last poll before that reported. */
async function waitUntilRemoved(
  session: Session,
  removal: RemoteRemoval,
  options: WaitOptions,
): Promise<{ readonly leavesObjects: boolean }> {
  const { output, signal } = session;
  const { remotes: texts, progress } = output.texts;
  const { name, stored } = removal;
  const transfer = (await output.openProgress(1, undefined)).start(name);
  const deadlineMs = performance.now() + 1000 * options.waitLimit;
  for (let leavesObjects = removal.leavesObjects === true; ; await delay(pollMs, undefined, { signal })) {
    const remote = await findStore(session, name);
    if (remote === undefined) return { leavesObjects };
    if (remote.state === "active") throw new CommandError("conflict", texts.cancelled(name));
    if (performance.now() > deadlineMs) throw waitTimeoutError(session, name, options);
    // A mirror has no replicas to count.
    if (!("stored" in remote)) continue;
    leavesObjects = remote.leavesObjects === true;
    // Only the deletion of the objects is left. But a copy of this cluster has used the remote too (`contested`), and
    // then nothing is deleted without a take-over, so the wait would not end.
    if (remote.state === "draining" && remote.contested && !removal.detaches && remote.stored.files === 0)
      throw new CommandError("conflict", texts.contested(name), texts.contestedHint(name));
    transfer.update(Math.max(0, stored.bytes - remote.stored.bytes), stored.bytes);
    transfer.phase(remote.stored.files > 0 ? progress.replicasLeft(remote.stored.files) : texts.finishingRemoval);
  }
}
