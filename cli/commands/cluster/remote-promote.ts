/** `deposito remote promote`: makes a mirror the backup, and the backup a mirror. */

import type { Command } from "commander";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { restoreCommand } from "../../../client/display/restore-command.ts";
import type { MirrorJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { findMirror, findRemote } from "./find-store.ts";
import { watchMirror } from "./mirror-watch.ts";

interface PromoteOptions extends CommonOptions {
  readonly standby?: true;
  readonly acceptDataLoss?: true;
  readonly cancel?: true;
  /** In seconds. */
  readonly waitLimit: number;
}

export function addRemotePromote(remote: Command): void {
  const command = remote
    .command("promote <name>")
    .summary("make a mirror the backup")
    .description(
      "Waits until the mirror has caught up, and then makes it the backup, with the whole history. The former backup " +
        "becomes a mirror. Programs go on writing. If the command is interrupted, the promotion goes on: repeat it or cancel. " +
        "The server gives it up 24 hours after the latest request, and the command waits for at most 25 hours.",
    )
    .option("--standby", "make it a standby, with a point every 10 s")
    .option("--accept-data-loss", "the backup is gone for good: switch now, without the points that the mirror lacks")
    .option("--wait-limit <seconds>", "exit with 6 if it takes longer", integerParser(1, 90_000), 90_000)
    .option("--cancel", "stop the promotion, and keep the present backup")
    .option("-f, --force", "skip the confirmation");
  clusterCommand(command, {
    "--standby": "always",
    "--accept-data-loss": "always",
    "--wait-limit": "always",
    "--force": { conflicts: ["--cancel"] },
    "--cancel": { conflicts: ["--standby", "--accept-data-loss", "--wait-limit"] },
  }).run(promote);
}

async function promote(session: Session, name: string, options: PromoteOptions): Promise<void> {
  const { standby, acceptDataLoss, cancel } = options;
  const { output, signal } = session;
  const { mirrors: texts, remotes: remoteTexts } = output.texts;
  const { mirrors } = session.operator();
  if (cancel) return output.result(await mirrors.cancel(name, { signal }), texts.stays(name));
  const mirror = await findMirror(session, name);
  if (mirror !== undefined && acceptDataLoss) await confirmLoss(session, mirror);
  const { done } = await mirrors.promote(name, { standby, acceptDataLoss, signal });
  if (mirror !== undefined && !done) await follow(session, mirror, options);
  const backup = await findRemote(session, name);
  if (backup === undefined) throw new CommandError("conflict", texts.gone(name));
  output.result(backup, [
    texts.promoted(backup.name, backup.standby !== undefined),
    remoteTexts.restoreWith(restoreCommand(backup)),
  ]);
  if (mirror !== undefined) output.note(texts.formerBackup(mirror.mirrorOf));
  if (backup.standby !== undefined) output.note(remoteTexts.standsBy);
}

async function confirmLoss(session: Session, { name, mirrorOf }: MirrorJson): Promise<void> {
  const { output, signal } = session;
  const { mirrors: texts } = output.texts;
  const { remotes } = session.operator();
  const copied = new Set((await remotes.backups(name, { signal })).map(({ id }) => id));
  const lacking = (await remotes.backups(mirrorOf, { signal })).filter(({ id }) => !copied.has(id));
  const lines = [
    texts.wouldLose(name, lacking.length),
    ...lacking.map(({ id, at }) => `  ${id}  ${timeWithSeconds(at)}`),
    texts.lossRisk,
  ];
  await requireConsent(session, lines);
  if (session.isForced) for (const line of lines) output.note(line);
}

async function follow(session: Session, mirror: MirrorJson, { waitLimit }: PromoteOptions): Promise<void> {
  const { output } = session;
  const { mirrors: texts } = output.texts;
  const { name } = mirror;
  // While programs write, the mirror falls behind again and again, so a phase can recur. Each is printed only once.
  const printedPhases = new Set<string>();
  const deadlineMs = performance.now() + 1000 * waitLimit;
  const hint = (failingStore: string) => texts.promotionHint(name) + (failingStore === name ? "" : texts.ifGone);
  for await (const { promotion, behindSince } of watchMirror(session, mirror, hint)) {
    if (promotion === undefined) throw new CommandError("conflict", texts.notPromoted(name));
    if (performance.now() > deadlineMs)
      throw new CommandError("unavailable", output.texts.waitTimedOut(name, waitLimit), texts.promotionHint(name));
    const phase = promotion.switching ? "switching" : behindSince === undefined ? "checking" : "copying";
    if (!printedPhases.has(phase)) output.note(texts.phases[phase](name));
    printedPhases.add(phase);
  }
}
