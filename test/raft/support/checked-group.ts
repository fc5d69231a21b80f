/** Builds Raft groups that check the safety properties after every step. */

import { heartbeatMs, n1 } from "./fixtures.ts";
import { type GroupSetup, RaftGroup } from "./raft-group.ts";
import { SafetyChecker } from "./safety-checker.ts";

/** A checked group led by n1. Every node knows that an entry from n1's term is committed. */
export function groupWithLeader(setup: Omit<GroupSetup, "onSent" | "stepped"> = {}): RaftGroup {
  const group = checkedGroup(setup);
  group.elect(n1);
  group.run(3 * heartbeatMs);
  return group;
}

/** A group whose every step is checked against the safety properties of Raft. */
export function checkedGroup(setup: Omit<GroupSetup, "onSent" | "stepped"> = {}): RaftGroup {
  const checker = new SafetyChecker();
  const group = new RaftGroup({
    ...setup,
    onSent: (envelope) => checker.sent(envelope),
    stepped: (node, input, effects) => checker.stepped(node, input, effects),
  });
  checker.nodes = group.nodes;
  return group;
}
