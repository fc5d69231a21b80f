/** `deposito leader`: shows the Raft leader, or transfers leadership to another node. */

import type { Command } from "commander";
import { clusterCommand } from "../../cluster-command.ts";

export function addLeader(program: Command): void {
  clusterCommand(
    program
      .command("leader [node]")
      .summary("show the leader, or transfer leadership")
      .description(
        "Shows the current leader. Given a node, transfers leadership to it, which requires the admin token.",
      ),
  ).run(async (session, node: string | undefined) => {
    const { output, signal } = session;
    const result =
      node === undefined
        ? await session.clusterView().cluster({ signal })
        : await session.operator().moveLeadership(node, { signal });
    const { leader, term } = result;
    output.result({ leader, term }, leader ?? output.texts.noLeader);
    if (leader === null) session.setExitReason("unavailable");
  });
}
