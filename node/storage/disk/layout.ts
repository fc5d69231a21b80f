/**
 * Defines the layout of a node's data directory. All stores get their paths from here.
 *
 *   <dir>/
 *   ├── lock/               an empty LevelDB; whoever has it open owns <dir>       (lock-directory.ts)
 *   │   ├── repairs         which metadata was lately repaired                     (repairs.ts)
 *   │   ├── incidents       recent damage, evictions and refused deposits          (incidents.ts)
 *   │   ├── counts          what the node had counted when it last stopped         (saved-counts.ts)
 *   │   ├── erased          how far the traces of encryption are erased            (erasure-file.ts)
 *   │   ├── coverage        whether a backup has the files that were rewritten     (backup-coverage.ts)
 *   │   ├── notified        which problems the operator was told                   (notified-file.ts)
 *   │   ├── place           tells the directory from a copy of it                  (copied-directory.ts)
 *   │   ├── spare-catalog   a snapshot of the catalog, which the log continues     (backup/spare-catalog.ts)
 *   │   ├── before-upgrade  the metadata from before the level was last raised     (disk/level-backup.ts)
 *   │   ├── spare-log       the entries that the catalog has not synced, twice     (log/spare-log.ts)
 *   │   ├── spare-hard-state  a third slot of `hard-state`                         (log/hard-state-file.ts)
 *   │   ├── salvage/        a salvage's scratch space, if TMPDIR is unusable       (server/recovery/salvage/)
 *   │   └── ballast-<n>     space that the node releases when the disk is full     (ballast.ts)
 *   ├── hard-state          8 KiB: identity, term, vote, acknowledged position     (log/hard-state-file.ts)
 *   ├── hard-state.new      temporary file for creating `hard-state`; never read
 *   ├── log-<n>/            LevelDB: the Raft log; `hard-state` has the current n  (log/log-store.ts)
 *   ├── catalog-<n>/        LevelDB: the applied catalog; n as for the log         (catalog/catalog-store.ts)
 *   ├── blobs/              visible blobs, one file each; may be a separate mount  (blobs/shards/shard-store.ts)
 *   │   ├── mounted/marker  missing if `blobs/` is a bare mount point              (blobs/mount-checks.ts)
 *   │   └── stage/          blob files being written; a start publishes whole ones (blobs/shards/stage-recovery.ts)
 *   ├── segments/           small blobs, many per file; may be a separate mount    (blobs/segments/segment-format.ts)
 *   │   └── mounted/marker  missing if `segments/` is a bare mount point           (blobs/mount-checks.ts)
 *   ├── segment-index/      LevelDB: where each small blob is; rebuilt if missing  (blobs/segments/segment-index.ts)
 *   ├── staged              an upper bound on the staging numbers issued so far    (blobs/staging-sequence.ts)
 *   ├── staged.new          temporary file for replacing `staged`; never read
 *   ├── set-aside           which blobs are older than the last restore            (set-aside.ts)
 *   ├── set-aside.new       temporary file for replacing `set-aside`; never read
 *   ├── uploads/            the bytes received so far for resumable uploads        (uploads/upload-store.ts)
 *   ├── members             addresses of members that the configuration lacks      (member-addresses-file.ts)
 *   ├── members.new         temporary file for replacing `members`; never read
 *   ├── replaced/           backups of newer metadata that a restore has replaced  (server/recovery/newer-metadata.ts)
 *   ├── scrub               the progress of the scrub                              (scrub-progress-file.ts)
 *   └── scrub.new           temporary file for replacing `scrub`; never read
 *
 * `lost+found` is tolerated, so that <dir> may be a mount point. A `stage/` next to `blobs/` comes from an earlier
 * release and is removed.
 */

import { join } from "node:path";

export type Layout = ReturnType<typeof layoutOf>;

/** Returns the paths below the data directory `root`. */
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
    setAside: join(root, "set-aside"),
    uploads: join(root, "uploads"),
    members: join(root, "members"),
    replaced: join(root, "replaced"),
    incidents: join(root, "lock", "incidents"),
    repairs: join(root, "lock", "repairs"),
    counts: join(root, "lock", "counts"),
    erased: join(root, "lock", "erased"),
    coverage: join(root, "lock", "coverage"),
    notified: join(root, "lock", "notified"),
    place: join(root, "lock", "place"),
    spareCatalog: join(root, "lock", "spare-catalog"),
    levelBackup: join(root, "lock", "before-upgrade"),
    spareLog: join(root, "lock", "spare-log"),
    spareHardState: join(root, "lock", "spare-hard-state"),
    scrub: join(root, "scrub"),
    ballast: (piece: number) => join(root, "lock", `ballast-${piece}`),
    log: (generation: number) => join(root, `log-${generation}`),
    catalog: (generation: number) => join(root, `catalog-${generation}`),
  };
}

/** The folder that tells `blobs/` or `segments/` from an empty mount point. */
export const mountMarker = "mounted";

/** The kind of a top-level entry in the data directory; `foreign` if deposito never creates that name. */
export type NameKind =
  | { readonly type: "ignored" } // also allowed in a blank directory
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
  "set-aside",
  "set-aside.new",
  "uploads",
  "members",
  "members.new",
  "replaced",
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
