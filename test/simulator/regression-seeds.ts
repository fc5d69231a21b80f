/** Seeds that once found a bug. They must never fail again. */

import type { OptionalClientName } from "./plan.ts";

/** A seed, with the overrides under which it failed. */
export interface Regression {
  readonly seed: number;
  /** The behaviour that the seed tests. */
  readonly why: string;
  readonly nodes?: number;
  readonly durationMs?: number;
  readonly hurtsCopies?: boolean;
  /** Defaults to false. */
  readonly remotes?: boolean;
  /** Defaults to none. */
  readonly others?: readonly OptionalClientName[];
}

/**
 * A seed's run depends on the order of the simulator's random draws, so after a change to the simulator it may miss its
 * bug.
 */
export const regressions: readonly Regression[] = [
  { seed: 5021, why: "only a node that has confirmed its own removal rejoins with an empty directory" },
  { seed: 6660, why: "a node is not removed if files with a replica on every node need it" },
  { seed: 7057, nodes: 5, why: "two operators remove no more nodes than were added" },
  { seed: 200_035, durationMs: 10_000, why: "a node that exits on latent damage during the final checks is restarted" },
  {
    seed: 504_236,
    durationMs: 10_000,
    why: "garbage collection uses the current catalog, not a replaced one",
  },
  {
    seed: 205_691,
    durationMs: 10_000,
    why: "a stale report does not restore a replica that its node has since deleted",
  },
  {
    seed: 20_436,
    durationMs: 4000,
    hurtsCopies: true,
    why: "a blob found late in a segment is made durable before it counts",
  },
  {
    seed: 60_276,
    durationMs: 4000,
    hurtsCopies: true,
    why: "a node that cannot sync an installed catalog exits with the disk's error",
  },
  {
    seed: 400_935,
    durationMs: 4000,
    why: "a node that waits for a write to drain notices a closed connection",
  },
  {
    seed: 2,
    nodes: 3,
    durationMs: 40_000,
    hurtsCopies: true,
    why: "a node that was removed and added again need not know its earlier uploads",
  },
  {
    seed: 732_641,
    durationMs: 4000,
    why: "no later frame arrives after a connection has broken",
  },
  {
    seed: 600_835,
    durationMs: 4000,
    why: "a deposit that is acknowledged late may already be deleted, with its blob",
  },
  {
    seed: 156,
    durationMs: 8000,
    hurtsCopies: true,
    why: "a peer that has not yet applied a command is not treated as having lost it",
  },
  {
    seed: 5_000_794,
    durationMs: 4000,
    why: "after a restore, a client finds its own files and not another client's",
  },
  {
    seed: 7_001_046,
    durationMs: 4000,
    why: "the level is raised even if the leader changes more often than the waiting period",
  },
  { seed: 7_001_135, durationMs: 4000, why: "a disk is shrunk only when no command is in flight on a slow link" },
  {
    seed: 8_100_035,
    durationMs: 4000,
    why: "responses to a window of appends that is still on a slow link trigger no further windows",
  },
  {
    seed: 8_100_170,
    durationMs: 4000,
    why: "a disk without space for two catalogs has space for one that has grown",
  },
  { seed: 8_100_388, durationMs: 4000, why: "a failure to read a disk's free space does not crash the node as a bug" },
  {
    seed: 8_201_223,
    durationMs: 4000,
    why: "a client waits long enough for a read among five voters that are 200 ms apart",
  },
  { seed: 8_315_742, durationMs: 4000, why: "a node that exits while its disk is still nearly full is restarted" },
  { seed: 8_317_529, durationMs: 4000, why: "the last copy counts again if only its header is corrupt" },
  { seed: 8_463_566, durationMs: 4000, why: "a node does not exit when a newer catalog exceeds its free space" },
  { seed: 8_514_856, durationMs: 4000, why: "a withdrawal may undo a publication whose response was lost" },
  { seed: 20_006, remotes: true, why: "a replica stays on its remote while the node that should take it over is lost" },
  { seed: 20_187, remotes: true, why: "a replica that is leaving its remote keeps its file safe" },
  { seed: 20_094, remotes: true, why: "an upload finishes and the count is raised in one batch" },
  { seed: 232, remotes: true, why: "the backups on a remote whose drain is blocked hold only the objects they list" },
];
