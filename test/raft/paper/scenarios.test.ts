import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

/** The scenarios that a consensus core must survive, each with parts of the titles of the tests that cover it. */
const scenarios: Readonly<Record<string, readonly string[]>> = {
  "figure 7: logs converge": ["all followers in figure 7 converge to the leader's log"],
  "figure 8": [
    "figure 8 (d): an older term's entry",
    "figure 8 (e): once an entry from the leader's term is committed",
  ],
  "pre-vote with split vote": ["a split vote elects no leader"],
  "stuck candidate": ["a stuck candidate with a higher term ends up following"],
  "returning partitioned node does not raise the term": ["nodes that rejoin, singly or together"],
  "check-quorum: step-down": ["a leader without a majority for an election timeout steps down"],
  "check-quorum: superseding": ["the majority elects a new leader, and the old leader follows it"],
  "removed server does not disturb": [
    "a server that is unaware of its removal",
    "ignore all messages from a removed node with a higher term",
  ],
  "leader removes itself": ["a leader that removes itself replicates the change without counting itself"],
  "joint change survives a leader change": [
    "a later leader that has the joint configuration",
    "Joint: an uncommitted joint entry is completed",
  ],
  "learner: never counted": [
    "a learner does not count towards a commit",
    "a learner is not asked for votes",
    "a learner does not count towards read confirmation",
  ],
  "learner: promoted when close, never when slow": ["a learner that has been silent", "a thousand entries behind"],
  "ReadIndex: no read before a commit in the leader's term": ["a read waits until the leader has committed an entry"],
  "ReadIndex: duplicates": ["a duplicate request gets one response per round", "response to an older round"],
  "ReadIndex: from a follower": ["followers and learners read through the leader"],
  "ReadIndex: to an old leader": ["a leader that was paused while another was elected confirms no read"],
  "ReadIndex: during transfer": ["every read during a leadership transfer"],
  "transfer: to an up-to-date node": ["to an up-to-date voter is immediate"],
  "transfer: to a slow node, with proposals in flight": ["a slow target is brought up to date first"],
  "transfer: to a lost node": ["to a crashed node is abandoned after an election timeout"],
  "transfer: to a removed node": ["a transfer to a removed node changes nothing"],
  "snapshot: follower behind the trimmed log": ["a follower behind the trimmed log is asked to pull one"],
  "snapshot: crash while receiving": [
    "a follower that crashes while receiving starts again",
    "a crash between the install and the log reset",
  ],
  "snapshot: resume": ["an interrupted transfer resumes at the same position"],
  "snapshot: a second one before the first is stored": ["a second request before the first snapshot is installed"],
  "snapshot: to an unreachable peer must not block others": ["a peer that is unreachable, or never installs"],
  "flow control: paused": ["at most maxInflightAppends are in flight per follower"],
  "flow control: probing": ["while probing, one append is in flight at a time"],
  "flow control: bounded uncommitted bytes": ["proposals beyond the uncommitted limit are refused"],
  "fast back-up over 50 diverging entries": ["logs that diverge by sixty entries across two terms converge"],
  "reordered, duplicated, late messages": [
    "a late or duplicate append leaves",
    "duplicate, late or reordered acknowledgements",
  ],
};

test("Scenarios: the tests listed for each scenario exist", () => {
  const files = globSync("{raft,consensus}/**/*.test.ts", { cwd: join(import.meta.dirname, "../..") });
  const titles = files
    .filter((file) => !file.endsWith("scenarios.test.ts"))
    .flatMap((file) =>
      readFileSync(join(import.meta.dirname, "../..", file), "utf8").match(/ test\(["`].*|^test\(["`].*/gm),
    );
  const missing = Object.values(scenarios)
    .flat()
    .filter((claim) => !titles.some((title) => title?.includes(claim)));
  assert.deepEqual(missing, []);
});
