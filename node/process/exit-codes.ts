/** The exit codes of the `deposito` command, which `deposito help all` lists. Scripts rely on them. */

export const exitCodes = {
  done: { code: 0, meaning: "success" },
  failed: { code: 1, meaning: "a failure that has no exit code of its own" },
  usage: { code: 2, meaning: "invalid usage, or no cluster or client is selected" },
  notFound: { code: 3, meaning: "the file does not exist in the cluster or, for `put` and `check`, locally" },
  refused: { code: 4, meaning: "the credentials are wrong, or the command is for the cluster's administrators" },
  conflict: { code: 5, meaning: "a precondition failed: the file or the cluster is not in the expected state" },
  unavailable: {
    code: 6,
    meaning: "no node responded, or too few are available; a retry may succeed",
  },
  different: { code: 7, meaning: "the bytes differ: `check` found a mismatch, or they were corrupted in transit" },
  unsafe: {
    code: 8,
    meaning: "a file is lost, or lacks replicas until you follow the hint; waiting does not help",
  },
  removed: {
    code: 9,
    meaning: "`serve`: the node was removed from its cluster; do not restart it",
  },
  full: {
    code: 10,
    meaning: "a quota or the disks have too little space left; a retry fails until somebody makes space",
  },
  interrupted: { code: 130, meaning: "interrupted by Ctrl-C" },
} as const;

export type ExitReason = keyof typeof exitCodes;
