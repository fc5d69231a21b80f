/** `deposito invite`: prints the command with which one more machine joins the cluster. */

import type { Command } from "commander";
import { timeText } from "../../../client/display/format.ts";
import { joinCommand } from "../../../client/display/join-command.ts";
import { DepositoProblem } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { durationParser } from "../../options/duration.ts";
import type { OptionScope } from "../../options/option-rules.ts";
import type { CommonOptions, Session } from "../../session.ts";
import type { Inviter } from "./find-inviter.ts";

interface InviteOptions extends CommonOptions {
  /** In seconds. */
  readonly expires?: number;
  readonly moved?: boolean;
}

const withoutDirectory: OptionScope = { description: "use without a directory", includes: (all) => all.length === 0 };

export function addInvite(program: Command): void {
  clusterCommand(
    program
      .command("invite [dir]")
      .summary("print the command that adds a machine to the cluster")
      .description(
        "Prints one line to run on a new machine. Its token works once. On a server's own machine, no login is needed: " +
          "dir is the directory of deposito server, and may be omitted if you are not logged in. Elsewhere, log in " +
          "as an administrator of the cluster, or give --endpoint and set DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD.",
      )
      .option("--expires <duration>", "how long the token works, such as 30m or 7d (default: 1h)", durationParser(7))
      .option("--moved", "print the line with which the other machines find this one after all addresses have changed"),
    {
      "--expires": "always",
      "--moved": { conflicts: ["--expires", "--profile", "--endpoint", "--ca"] },
      "--profile": { only: withoutDirectory },
      "--endpoint": { only: withoutDirectory },
      "--ca": { only: withoutDirectory },
    },
  ).run(async (session, directory: string | undefined, options: InviteOptions) => {
    const { output, signal } = session;
    const { joining } = output.texts;
    const { findInviter } = await import("./find-inviter.ts");
    const inviter = findInviter(session, directory, options);
    if (options.moved === true) return printMoved(session, inviter);
    const invitation = await inviter.operator
      .invite({ expiresInSeconds: options.expires }, { signal })
      .catch((error: unknown) => {
        // Machines that have all moved cannot form a majority by themselves.
        if (inviter.movedToken !== undefined && !output.isJson && lacksMajority(error)) printMoved(session, inviter);
        throw error;
      });
    const command = joinCommand(invitation, inviter);
    const addresses = invitation.addresses.join(", ");
    output.note(joining.paste(timeText(invitation.expiresAt)));
    output.result({ ...invitation, command }, command);
    output.note(joining.keepSecret);
    output.note(invitation.isLocalOnly ? joining.localOnly(addresses) : joining.mustReach(addresses));
    // The invitation stands, whatever becomes of this request.
    const status = output.isJson ? undefined : await inviter.operator.cluster({ signal }).catch(() => undefined);
    if (status?.failureCost.machines.length === 1) output.note(joining.twoMachines);
  });
}

function printMoved({ output }: Session, inviter: Inviter): void {
  const { joining } = output.texts;
  const token = inviter.movedToken?.();
  if (token === undefined) throw new CommandError("usage", joining.movedNeedsServer, joining.movedNeedsServerHint);
  const command = joinCommand({ token, needsTls: inviter.certsDir !== undefined }, inviter);
  output.note(joining.moved);
  output.result({ token, command }, command);
}

function lacksMajority(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "no-quorum";
}
