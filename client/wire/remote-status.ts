/** JSON schemas of the part of the cluster's status that describes its remotes. It contains no address. */

import { z } from "zod";

const count = z.int().nonnegative();
const time = z.iso.datetime();
const bytes = count.meta({ description: "The size of those files. For a client, it is rounded down" });

const unknownContent = z.object({ objects: count, bytes: count, backups: count }).meta({
  description:
    "What the last inventory found there that this cluster does not know. Only `remote prune` deletes it. Omitted if there is nothing",
});

export const remoteHistory = z
  .object({
    since: time.meta({ description: "The time of the oldest backup there that is not partial" }),
    bytes: count.meta({
      description: "What replaced and deleted files, and the metadata, take there. For a client, it is rounded down",
    }),
  })
  .meta({ id: "RemoteHistory", description: "How far back a remote's backups reach. Omitted before the first one" });

export const remoteStatus = z.object({
  name: z.string(),
  state: z.enum(["up", "unknown", "unreachable", "refused", "full", "foreign"]).meta({
    description:
      "The result of the leader's latest request. `unknown`: there is none yet; `unreachable`: down, too slow or throttling; " +
      "`refused`: the key or the bucket is wrong; `full`: readable, but it takes no more objects; " +
      "`foreign`: readable, but another cluster or a copy of this one owns it, this one was restored read-only, or its `owner` object is damaged",
  }),
  backup: z.boolean().optional().meta({ description: "True if the remote is the cluster's backup. Omitted otherwise" }),
  standby: z.enum(["following", "handing-over"]).optional().meta({
    description:
      "Set if the backup is a standby, whose machine can take over. `handing-over`: the cluster refuses changes",
  }),
  folder: z.boolean().optional().meta({
    description:
      "True for a folder of the server's machine, which is `unreachable` while its disk is away. Omitted otherwise",
  }),
  draining: z.boolean().meta({ description: "Whether the remote is being emptied for its removal" }),
  files: count.meta({ description: "Files and earlier versions that have a replica there" }),
  bytes,
  backlog: z.object({ files: count, bytes }).meta({ description: "Replicas that are still to be uploaded" }),
  damaged: count.meta({ description: "Replicas that were found damaged or gone, and are not replaced yet" }),
  lastBackupAt: time.nullable().meta({ description: "The time of the newest complete metadata backup there" }),
  backupOverdue: z.boolean().optional().meta({
    description: "True if there is no backup, or the newest has lacked changes for two intervals. Omitted otherwise",
  }),
  pointStalled: z.boolean().optional().meta({
    description: "True if the next recovery point is overdue and comes no closer. Omitted otherwise",
  }),
  history: remoteHistory.optional(),
  contested: z.boolean().optional().meta({
    description:
      "True if a copy or the original of this cluster has used the remote too, so that older objects and backups stay until a take-over. Omitted otherwise",
  }),
  unknown: unknownContent.optional(),
  lastError: z
    .object({
      at: time,
      code: z.string(),
      message: z.string().optional().meta({ description: "Only for operators, because it may contain the address" }),
    })
    .nullable()
    .meta({ description: "The latest failure since the leader started, even if later requests succeeded" }),
});
export type RemoteStatusJson = z.infer<typeof remoteStatus>;

export const mirrorStatus = remoteStatus
  .pick({ name: true, state: true, folder: true, lastError: true })
  .extend({
    until: time.optional().meta({
      description:
        "A restore from the mirror alone gives the state at this time. Omitted if it has no undamaged recovery point, or is `refused`, `foreign`, archived or being emptied",
    }),
    missingFiles: count.optional().meta({
      description: "For operators: the files of that time that the backup lacks too. Omitted if there are none",
    }),
    behindSince: time
      .optional()
      .meta({ description: "Since when the backup has had a newer point. Omitted otherwise" }),
    overdue: z.boolean().optional().meta({
      description: "True if it has been behind for longer than its `warnAfterSeconds`. Omitted otherwise",
    }),
    archived: z.boolean().optional().meta({
      description: "True if it has objects in an archive class, where a restore cannot read them. Omitted otherwise",
    }),
    emptying: z
      .boolean()
      .optional()
      .meta({ description: "True while its objects are being deleted. Omitted otherwise" }),
    promotion: z
      .object({
        since: time,
        standby: z.boolean().meta({ description: "Whether it becomes a standby" }),
        switching: z.boolean().meta({ description: "Whether the backup waits for the mirror's last round" }),
      })
      .optional()
      .meta({ description: "Set while the mirror is becoming the backup" }),
  })
  .meta({ id: "MirrorStatus" });
export type MirrorStatusJson = z.infer<typeof mirrorStatus>;

export const backupStatus = z
  .object({
    state: z.enum(["none", "empty", "partial", "complete"]).meta({
      description:
        "`none`: no file is known to come back; `empty`: the metadata is saved, and there are no files; `partial`: some files are missing; " +
        "`complete`: every file that has not changed since `until` comes back",
    }),
    until: time.optional().meta({ description: "Only if the state is `complete`" }),
    remote: z
      .string()
      .optional()
      .meta({ description: "The remote to restore from, or the one that `reason` is about" }),
    reason: z
      .enum(["no-remote", "pending", "damaged", "foreign", "refused", "draining", "unreachable", "overdue"])
      .optional()
      .meta({
        description:
          "Why no backup counts. `pending` and `damaged` end with the next metadata backup. " +
          "`unreachable` and `overdue` only warn: the last backup still counts, but no newer one is being made",
      }),
    files: count.meta({ description: "The files that a restore brings back, without folder markers" }),
    sharesDisk: z.boolean().optional().meta({
      description:
        "True if the backup is a folder on a disk that holds the data too, or is on the machine that has taken over. Omitted otherwise",
    }),
    needsEncryptionKey: z.boolean().optional().meta({
      description: "True if a restore also needs the cluster's encryption key, which no backup has. Omitted otherwise",
    }),
    missing: z
      .object({
        excluded: count.meta({ description: "Files that had no remote" }),
        waiting: count.meta({
          description: "Files that were still to be uploaded. If the state is `complete`, they are newer than `until`",
        }),
        unavailable: count.meta({
          description: "Files that are damaged there, under a lost key, or on a remote that does not count",
        }),
        versions: count.meta({
          description: "Earlier versions, for any of these reasons. They leave `state` alone",
        }),
      })
      .meta({ description: "What the metadata backup lists, and a restore does not bring back" }),
  })
  .meta({ id: "BackupStatus", description: "What a restore from a remote would bring back" });
export type BackupStatusJson = z.infer<typeof backupStatus>;
