/** `deposito remote remove`: brings a remote's replicas back to the nodes, or gives up a remote that is gone. */

import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { timeText } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { RemoteRemoval } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { type WaitOptions, withWait } from "../../options/common-options.ts";
import { canPrompt, confirm } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { waitTimeoutError } from "../../stored-files/replica-status.ts";
import { removeIfMirror } from "./mirror.ts";

interface RemoveOptions extends CommonOptions, WaitOptions {
  readonly cancel?: boolean;
  readonly dryRun?: boolean;
  readonly acceptDataLoss?: boolean;
  readonly force?: boolean;
}

const pollMs = 500;

export function addRemoteRemove(remote: Command): void {
  const command = remote
    .command("remove <name>")
    .summary("bring a remote's replicas back, and remove it")
    .description(
      "Moves the remote's replicas to the nodes. Then the cluster deletes its objects and backups there, and forgets it. " +
        "Soon after a start or an election, it first waits 150 s for a running copy of the cluster to object. While " +
        "the backup is protected, nothing is deleted.",
    )
    .option("--dry-run", "only show the rules that name it, and what would return or be lost")
    .option("--delete", "for a mirror, which otherwise keeps its objects: delete them")
    .option("-f, --force", "skip the confirmation")
    .option("--cancel", "stop the removal; the remote takes replicas again")
    .option("--accept-data-loss", "the remote will never return: give up the files that only it holds");
  clusterCommand(withWait(command, "wait until the remote has been removed"), {
    "--dry-run": { conflicts: ["--wait", "--wait-limit"] },
    "--cancel": { conflicts: ["--wait", "--wait-limit", "--dry-run", "--accept-data-loss"] },
    "--delete": { conflicts: ["--cancel"] },
    "--accept-data-loss": "always",
    "--force": { conflicts: ["--dry-run", "--cancel"] },
  }).run(remove);
}

async function remove(session: Session, name: string, options: RemoveOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts } = output.texts;
  const { remotes } = session.operator();
  const { dryRun, acceptDataLoss } = options;
  if (await removeIfMirror(session, name, options)) return;
  if (options.cancel === true) return output.result(await remotes.cancelRemoval(name, { signal }), texts.kept(name));
  const plan = await remotes.remove(name, { dryRun: true, acceptDataLoss, signal });
  if (plan.mirrors !== undefined && !acceptDataLoss)
    throw new CommandError(
      "conflict",
      texts.hasMirrors(plan.name, plan.mirrors.join(", ")),
      texts.hasMirrorsHint(plan.name, plan.mirrors[0] ?? ""),
    );
  // The server accepts it, because programs of release 0.9 rely on that.
  if (plan.lacksSpace && !acceptDataLoss) {
    output.result(plan, describe(session, plan, { ...options, dryRun: true }));
    throw new CommandError("unsafe", texts.noRoom, texts.noRoomHint(plan.backup === true));
  }
  if (!dryRun && !options.force && canPrompt(session) && !(await confirmRemoval(session, plan, options))) return;
  const removal = dryRun ? plan : await remotes.remove(name, { acceptDataLoss, signal });
  const lines = describe(session, removal, options);
  const lacksSpace = !acceptDataLoss && removal.neededBytes > removal.freeBytes;
  if (options.wait !== true || removal.state === "removed" || lacksSpace) output.result(removal, lines);
  else {
    for (const line of lines) output.note(line);
    const { leavesObjects } = await waitUntilRemoved(session, removal, options);
    output.result({ ...removal, state: "removed", leavesObjects }, texts.removed(removal.name));
    if (leavesObjects && !acceptDataLoss && !removal.detaches)
      throw new CommandError("conflict", texts.objectsLeft(removal.name), texts.objectsLeftHint);
  }
  if (lacksSpace) throw new CommandError("unsafe", texts.noSpace, texts.noSpaceHint);
}

/** Asks if files or recovery points are at stake. */
async function confirmRemoval(session: Session, plan: RemoteRemoval, options: RemoveOptions): Promise<boolean> {
  const { remotes: texts } = session.output.texts;
  const { name, state, backup, backups = 0, dependentRemotes = [], onlyThere } = plan;
  const losesFiles = options.acceptDataLoss === true && onlyThere.files > 0;
  const losesPoints = state === "active" && ((backup === true && backups > 0) || dependentRemotes.length > 0);
  if (!losesFiles && !losesPoints) return true;
  const lines = [
    ...describe(session, plan, { ...options, dryRun: true }),
    ...(backup && !options.acceptDataLoss ? [texts.keepHistory(name)] : []),
    losesFiles ? texts.confirmLoss : texts.confirmRemoval(name),
  ];
  return await confirm(session, lines.join("\n"));
}

function describe({ output }: Session, removal: RemoteRemoval, { dryRun, acceptDataLoss }: RemoveOptions): string[] {
  const { remotes: texts, locale } = output.texts;
  const { name, stored, onlyThere, ruleCount, rules, mirrors, backups = 0, dependentRemotes = [] } = removal;
  const size = sizeText(stored.bytes, locale);
  const named = rules.map(({ clientId, folder }) => `  ${clientId}  ${folder || "/"}`);
  const ruleLines =
    ruleCount === 0 ? [] : [texts.namedBy(ruleCount), ...named, ...(ruleCount > rules.length ? ["  …"] : [])];
  const history = [
    ...(backups > 0 ? [texts.endsHistory(backups)] : []),
    ...(removal.history ? [texts.reachesBack(timeText(removal.history.since))] : []),
    ...(dependentRemotes.length > 0 ? [texts.othersLoseFiles(name, dependentRemotes.join(", "))] : []),
  ];
  if (acceptDataLoss)
    return [
      ...(dryRun ? [texts.wouldLose(onlyThere.files)] : [`${name}  ${texts.states.lost}`, texts.lost(onlyThere.files)]),
      ...history,
      ...(mirrors === undefined ? [] : [texts.forgetsMirrors(mirrors.join(", "))]),
      ...(mirrors !== undefined && dryRun ? [texts.promoteInstead(mirrors[0] ?? "")] : []),
      ...ruleLines,
    ];
  const state = dryRun ? texts.wouldDrain(stored.files, size) : texts.draining(name, stored.files, size);
  const space = texts.space(sizeText(removal.neededBytes, locale), sizeText(removal.freeBytes, locale));
  const staying = [
    removal.detaches
      ? texts.protection.detaches
      : removal.leavesObjects
        ? texts.objectsStay
        : texts.deletesObjects(name),
  ];
  if (removal.backup && onlyThere.files === 0)
    return [texts.endsBackup(name, stored.files, size), ...history, ...staying];
  return [
    state,
    space,
    ...(onlyThere.files > 0 ? [texts.keepOneReplica(onlyThere.files)] : []),
    ...history,
    ...staying,
    ...ruleLines,
  ];
}

/** Returns what the cluster said last about the remote. */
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
  for (let leavesObjects = removal.leavesObjects === true; ; ) {
    const remote = (await session.operator().remotes.list({ signal })).find((each) => each.name === name);
    if (remote === undefined) return { leavesObjects };
    leavesObjects = remote.leavesObjects === true;
    if (remote.state === "active") throw new CommandError("conflict", texts.cancelled(name));
    if (remote.state === "draining" && remote.contested && remote.stored.files === 0)
      throw new CommandError("conflict", texts.contested(name), texts.contestedHint(name));
    if (performance.now() > deadlineMs) throw waitTimeoutError(session, name, options);
    transfer.update(Math.max(0, stored.bytes - remote.stored.bytes), stored.bytes);
    transfer.phase(remote.stored.files > 0 ? progress.replicasLeft(remote.stored.files) : texts.finishingRemoval);
    await delay(pollMs, undefined, { signal });
  }
}
