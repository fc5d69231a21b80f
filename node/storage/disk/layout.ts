import { join } from "node:path";

/**
 * The whole tree of one node's data directory. No other file spells one of these names.
 *
 *   <dir>/
 *   ├── lock/               an empty LevelDB; its opener owns <dir>                       (lock-directory.ts)
 *   ├── hard-state          8 KiB: identity, term, vote, what was promised                (hard-state-file.ts)
 *   ├── hard-state.new      the former, being created; never read
 *   ├── log-<n>/            LevelDB: the replicated log; `hard-state` names the <n> in use (log-store.ts)
 *   ├── catalog-<n>/        LevelDB: the applied catalog; likewise                         (catalog-store.ts)
 *   ├── blobs/              visible blobs, a file each; may be a mount of its own           (shards/shard-store.ts)
 *   │   └── stage/          such files being written, emptied on every start                (shards/shard-store.ts)
 *   ├── segments/           small blobs, many to a file; may be a mount of its own          (segments/segment-format.ts)
 *   │   └── mounted/        empty; tells the folder from a mount point                      (segments/segment-files.ts)
 *   ├── segment-index/      LevelDB: where in them each blob is; made anew when it is gone  (segments/segment-index.ts)
 *   ├── staged              the number that no blob was staged behind                       (blobs/staging-sequence.ts)
 *   ├── staged.new          the former, being written; never read
 *   ├── uploads/            what came so far of files that clients send in parts            (uploads/upload-store.ts)
 *   ├── scrub               how far verifying the blobs has come                           (scrub-progress-file.ts)
 *   └── scrub.new           the former, being written; never read
 *
 * `lost+found` is tolerated, so that <dir> may be a mount point. A `stage/` beside `blobs/` is of a former release, and removed.
 */
export type Layout = ReturnType<typeof layoutOf>;

/** Builds every path below the data directory `root`; the only place that does. */
export function layoutOf(root: string) {
  return {
    root,
    lock: join(root, "lock"),
    hardState: join(root, "hard-state"),
    newHardState: join(root, "hard-state.new"),
    blobs: join(root, "blobs"),
    stage: join(root, "blobs", "stage"),
    legacyStage: join(root, "stage"),
    segments: join(root, "segments"),
    segmentIndex: join(root, "segment-index"),
    staged: join(root, "staged"),
    newStaged: join(root, "staged.new"),
    uploads: join(root, "uploads"),
    scrub: join(root, "scrub"),
    newScrub: join(root, "scrub.new"),
    log: (generation: number) => join(root, `log-${generation}`),
    catalog: (generation: number) => join(root, `catalog-${generation}`),
  };
}

/** What a name directly below the data directory stands for; `foreign` when this program never makes such a name. */
export type NameKind =
  | { readonly type: "ignored" } // may lie in a blank directory too
  | { readonly type: "part" }
  | { readonly type: "generation"; readonly of: "log" | "catalog"; readonly generation: number }
  | { readonly type: "foreign" };

const knownNames: readonly string[] = [
  "hard-state",
  "blobs",
  "stage",
  "segments",
  "segment-index",
  "staged",
  "staged.new",
  "uploads",
  "scrub",
  "scrub.new",
];
const generationName = /^(log|catalog)-([1-9][0-9]{0,8})$/;

/** Classifies one directory entry of the data directory. */
export function classifyName(name: string): NameKind {
  if (name === "lock" || name === "lost+found" || name === "hard-state.new") return { type: "ignored" };
  if (knownNames.includes(name)) return { type: "part" };
  const match = generationName.exec(name);
  if (match === null) return { type: "foreign" };
  return { type: "generation", of: match[1] as "log" | "catalog", generation: Number(match[2]) };
}
