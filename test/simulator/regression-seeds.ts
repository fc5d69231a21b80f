import type { OptionalClientName } from "./plan.ts";

/** A seed that found a bug, and with what was left out. It must never fail again. */
export interface Regression {
  readonly seed: number;
  /** What was wrong. */
  readonly why: string;
  readonly nodes?: number;
  readonly durationMs?: number;
  readonly hurtsCopies?: boolean;
  /** None, if left out. */
  readonly others?: readonly OptionalClientName[];
}

/** Seeds count by the order in which the simulator draws its random: a change of the simulator may take the point out of one. */
export const regressions: readonly Regression[] = [
  { seed: 5021, why: "only who says itself that it was removed comes back with an empty directory" },
  { seed: 6660, why: "no node is removed that files with as many replicas as nodes need" },
  { seed: 7057, nodes: 5, why: "two operators remove no more nodes than were added" },
  { seed: 200_035, durationMs: 10_000, why: "a node that ends by old damage when all is quiet is started again" },
  {
    seed: 504_236,
    durationMs: 10_000,
    why: "orphaned blobs are looked for by the catalog that is there, not by one that was replaced",
  },
  {
    seed: 205_691,
    durationMs: 10_000,
    why: "a node's stale report does not bring back a replica that it deleted since",
  },
  {
    seed: 20_436,
    durationMs: 4000,
    hurtsCopies: true,
    why: "what a segment shows late is made durable before it counts",
  },
  {
    seed: 60_276,
    durationMs: 4000,
    hurtsCopies: true,
    why: "a node that may not sync an installed catalog ends with the disk's reason",
  },
  {
    seed: 400_935,
    durationMs: 4000,
    why: "a node that waits for its bytes to leave hears that the connection is gone",
  },
  {
    seed: 2,
    nodes: 3,
    durationMs: 40_000,
    hurtsCopies: true,
    why: "a node that was removed, and is back, need not know its former uploads",
  },
  {
    seed: 732_641,
    durationMs: 4000,
    why: "nothing arrives behind a frame whose connection has broken",
  },
  {
    seed: 600_835,
    durationMs: 4000,
    why: "a deposit that is answered late may have been deleted since, with its bytes",
  },
  {
    seed: 156,
    durationMs: 8000,
    hurtsCopies: true,
    why: "a peer that has not applied a command yet has not lost it",
  },
  {
    seed: 5_000_794,
    durationMs: 4000,
    why: "after a restore a client finds its own files, and not another's",
  },
  { seed: 7_001_046, durationMs: 4000, why: "the level rises though leadership changes more often than it waits" },
  { seed: 7_001_135, durationMs: 4000, why: "a disk is made small only when no command is on a slow link any more" },
  {
    seed: 8_100_035,
    durationMs: 4000,
    why: "answers to a window that is still on a slow link do not send further ones",
  },
  {
    seed: 8_100_170,
    durationMs: 4000,
    why: "a disk without room for two catalogs has room for one that has grown",
  },
  { seed: 8_100_388, durationMs: 4000, why: "a disk that does not tell its room ends no node as a bug" },
  { seed: 8_201_223, durationMs: 4000, why: "a read among five voters that are 200 ms apart is waited for" },
  { seed: 8_315_742, durationMs: 4000, why: "a node that ends on a disk that is still crowded is started again" },
  { seed: 8_317_529, durationMs: 4000, why: "the last copy counts again where only its header has rotted" },
  { seed: 8_463_566, durationMs: 4000, why: "a newer catalog that is larger than its room ends no node" },
  { seed: 8_514_856, durationMs: 4000, why: "a withdrawal may undo a publication whose answer was lost" },
];
