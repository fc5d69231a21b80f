/** How a command can end. Scripts rely on them: docs/command-line.md has the same table, and a test compares the two. */
export const exitCodes = {
  done: { code: 0, meaning: "done" },
  failed: { code: 1, meaning: "something failed that has no code of its own" },
  usage: { code: 2, meaning: "the command was not understood, or does not know which cluster or client is meant" },
  notFound: { code: 3, meaning: "there is no such file, neither in the cluster nor, for `put` and `check`, here" },
  refused: { code: 4, meaning: "the credentials are wrong, or not an operator's" },
  conflict: { code: 5, meaning: "a condition does not hold: the file, or the cluster, is not as it was expected" },
  unavailable: {
    code: 6,
    meaning: "no node answered, or there are not enough of them now; the same command may work later",
  },
  different: { code: 7, meaning: "bytes differ: `check` found it, or they were damaged on their way" },
  unsafe: {
    code: 8,
    meaning: "a file is lost, or short of replicas until the hint is followed; waiting does not help",
  },
  removed: {
    code: 9,
    meaning: "`serve`: the node was removed from its cluster, and starting it again is of no use",
  },
  interrupted: { code: 130, meaning: "interrupted by Ctrl-C" },
} as const;

export type ExitReason = keyof typeof exitCodes;
