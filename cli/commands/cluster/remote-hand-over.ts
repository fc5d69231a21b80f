/** `deposito remote hand-over`: the old server's half of a planned move to its standby. */

import type { Command } from "commander";
import { doubtAbout } from "../../../client/display/backup-status.ts";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { completeBackup } from "./remote-backup.ts";

interface HandOverOptions extends CommonOptions {
  readonly cancel?: true;
  readonly acceptDataLoss?: true;
}

export function addRemoteHandOver(remote: Command): void {
  const command = remote
    .command("hand-over <name>")
    .summary("stop taking changes, so that the standby can take over without loss")
    .description(
      "Refuses all changes from now on, also after a restart, and saves a last recovery point on the standby. Reads go " +
        "on until the standby has taken over. If the command is interrupted, repeat it or cancel.",
    )
    .option("--accept-data-loss", "hand over although the standby lacks some files")
    .option("--cancel", "take changes again");
  clusterCommand(command, { "--accept-data-loss": "always", "--cancel": { conflicts: ["--accept-data-loss"] } }).run(
    handOver,
  );
}

async function handOver(session: Session, name: string, options: HandOverOptions): Promise<void> {
  const { cancel, acceptDataLoss } = options;
  const { output, signal } = session;
  const { remotes: texts, backupStatus } = output.texts;
  const operator = session.operator();
  const { remotes } = operator;
  if (cancel) return output.result(await remotes.set(name, { handOver: false }, { signal }), texts.handOverCancelled);
  const savePoint = async (hint: string) => {
    const point = await completeBackup(session, name);
    if (point.kind !== "point") throw new CommandError("unavailable", backupStatus.noPoint(name), hint);
    const status = await operator.cluster({ signal });
    // The status then counts no files, not even missing ones.
    const doubt = doubtAbout(name, status);
    if (doubt !== undefined && !acceptDataLoss)
      throw new CommandError("unavailable", backupStatus.reasons[doubt](name), hint);
    const { backup } = status;
    const { excluded = 0, unavailable = 0, versions = 0, waiting = 0 } = backup?.missing ?? {};
    // Beside a complete point, the waiting files are those of a later backup. Otherwise the point has left them out.
    const lacking = excluded + unavailable + versions + (backup?.state === "complete" ? 0 : waiting);
    if (lacking > 0 && !acceptDataLoss) throw new CommandError("unavailable", texts.standbyLacks(name, lacking), hint);
    return point;
  };
  // The backlog goes first, while programs can still write. So a standby that fails stops no program.
  await savePoint(texts.notHandingOver);
  await remotes.set(name, { handOver: true }, { signal });
  output.note(texts.handingOver(name));
  const point = await savePoint(texts.handingOver(name));
  output.result(point, texts.handedOver(timeWithSeconds(point.at)));
}
