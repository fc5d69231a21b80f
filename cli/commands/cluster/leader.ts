/** `deposito leader`: shows the Raft leader, or transfers leadership to another node. */

import type { Command } from "commander";
import { withCommonOptions } from "../../options/common-options.ts";
import { type CommonOptions, inSession } from "../../session.ts";

export function addLeader(program: Command): void {
  withCommonOptions(
    program
      .command("leader [node]")
      .summary("show the leader, or transfer leadership")
      .description(
        "Shows the current leader. Given a node, transfers leadership to it, which requires the admin token.",
      ),
  ).action((node: string | undefined, options: CommonOptions) =>
    inSession(options, async (session) => {
      const { output, signal } = session;
      const result =
        node === undefined
          ? await session.clusterView().cluster({ signal })
          : await session.operator().moveLeadership(node, { signal });
      const { leader, term } = result;
      output.result({ leader, term }, leader ?? output.texts.noLeader);
      if (leader === null) session.setExitReason("unavailable");
    }),
  );
}
