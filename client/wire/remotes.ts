/** JSON schemas of the HTTP API for remotes: buckets of other S3 stores that hold encrypted replicas. */

import { z } from "zod";
import { remoteNamePattern, remoteNameRule } from "../base/remote-address.ts";
import { consequences } from "./consequence.ts";
import { remoteHistory } from "./remote-status.ts";

const count = z.int().min(0);
// Generators need the type: their Java does not compile for a boolean enum.
const onlyTrue = z.literal(true).meta({ type: "boolean" });
const filesAndBytes = z.object({ files: count, bytes: count });
const name = z.string().regex(remoteNamePattern, remoteNameRule);
const address = z.string().max(600).meta({
  description: "`URL/BUCKET[/PREFIX]`, or the absolute path of a folder that `deposito remote add` has prepared",
  example: "https://s3.example.com/offsite/deposito",
});
const region = z.string().regex(/^[\w-]{1,64}$/, "must be a region such as eu-central-1");
const addressing = z.enum(["path", "virtual-host"]).meta({
  description:
    "Whether requests name the bucket in the path or in the host name. Default: the host name only for Amazon",
});
const connection = z.object({
  region,
  addressing,
  caCertificate: z.string().max(32_768).meta({
    description: "The PEM certificates to verify an HTTPS store with. An empty string means the system's authorities",
  }),
});
const credentials = z
  .strictObject({
    accessKeyId: z.string().regex(/^[!-+\--.0-~]{1,256}$/, "must be printable ASCII without spaces, commas or slashes"),
    secretAccessKey: z.string().regex(/^[ -~]{1,256}$/, "must be 1 to 256 printable ASCII characters"),
  })
  .meta({
    description:
      "A permanent key that may write, read, list and delete objects and multipart uploads. It is never returned",
  });

const leavesObjects = z.boolean().optional().meta({
  description:
    "Whether a removal leaves objects there, because it only detaches the remote, another cluster owns them, they are unknown, or an unknown or protected backup may need them",
});

const backup = onlyTrue.optional().meta({
  description:
    "The remote is the cluster's one backup. It holds a copy of every client's files on top of their replica counts, except in folders with a remote rule. " +
    "Repeating the request that added it returns its recovery key again",
});

const standby =
  "The backup's machine stands by: it gets a recovery point every 10 seconds, and the nodes stop once it has taken over";

const protect = z
  .boolean()
  .optional()
  .meta({
    description:
      "Protects the backup and its mirrors: shorter settings take effect after seven days, and no request deletes recovery points. " +
      "Default: true for a new backup. Later, false takes effect after seven days too, and true cancels whatever waits",
  });

const protection = z
  .object({
    historySeconds: count.meta({ description: "How far back points are kept for now. It is at least seven days" }),
    shortensAt: z.iso.datetime().optional().meta({
      description: "When a lower `historySeconds` or `keepBackups` takes effect, at the earliest",
    }),
    endsAt: z.iso.datetime().optional().meta({ description: "When the protection ends, at the earliest" }),
  })
  .meta({ id: "RemoteProtection", description: "Omitted unless the remote is protected" });

const settings = z.object({
  maxBytesPerSecond: count.meta({ description: "Each node's rate limit for transfers; 0 means none" }),
  scrubRequestsPerDay: count.meta({ description: "How many requests the scrub may send in a day; 0 turns it off" }),
  scrubBytesPerDay: count.meta({ description: "How many bytes the scrub may read in a day; 0 turns it off" }),
  backupEverySeconds: count
    .max(365 * 86_400)
    .meta({ description: "How often a metadata backup is written there; 0 means never" }),
  keepBackups: z
    .int()
    .min(1)
    .max(100)
    .meta({ description: "How many metadata backups are kept there, besides the history" }),
  historySeconds: count
    .max(730 * 86_400)
    .optional()
    .meta({
      description:
        "How far back recovery points are kept: one for each hour of the last day, and one for each day. 0 means no history. " +
        "A shorter period deletes points. Default: 30 days for a new backup without `keepBackups`, otherwise unset",
    }),
});

const seconds = z
  .int()
  .min(1)
  .max(365 * 86_400);
export const mirrorSettings = z.object({
  copyEverySeconds: seconds.meta({
    description:
      "The least time between two rounds of copying to a mirror, if the backup gets points more often. Default: 300",
  }),
  warnAfterSeconds: seconds.meta({
    description: "For how long a mirror may lag before that is a problem. Default: a day, or 10 days for a folder",
  }),
});
const mirrorOf = z.string().optional().meta({
  description: "For a mirror: the backup's name. The mirror has that backup's recovery key and history",
});

/** The body of `POST /v1/cluster/remotes`. */
export const addRemoteRequest = z
  .strictObject({
    name,
    address,
    ...connection.partial().shape,
    credentials,
    backup,
    standby: onlyTrue.optional().meta({ description: `${standby}. It implies \`backup\`` }),
    protect,
    ...settings.partial().shape,
  })
  .meta({ id: "AddRemoteRequest" });
export type AddRemoteRequest = z.infer<typeof addRemoteRequest>;

/** The body of `PATCH /v1/cluster/remotes/{remote}`. Omitted fields are unchanged. */
export const remoteEdit = z
  .strictObject({
    address: address.optional().meta({ description: "Where the remote's existing objects are reached from now on" }),
    ...connection.partial().shape,
    credentials: credentials.optional(),
    rotateKey: onlyTrue
      .optional()
      .meta({ description: "Encrypt new objects with a new key, which replaces the recovery key" }),
    takeOver: onlyTrue.optional().meta({
      description: "After a restore or a rollback: become the owner, so that the previous cluster stops writing there",
    }),
    acceptDataLoss: onlyTrue.optional().meta({ description: "With `address`: accept that it lacks some objects" }),
    acknowledgeLoss: onlyTrue
      .optional()
      .meta({ description: "End the warning `remote-history-lost` until the next loss" }),
    standby: z.boolean().optional().meta({ description: standby }),
    protect,
    handOver: z.boolean().optional().meta({
      description: "True refuses all changes, so that the standby's next point has everything. False cancels that",
    }),
    ...settings.partial().shape,
    ...mirrorSettings.partial().shape,
  })
  .meta({ id: "RemoteEdit" });
export type RemoteEdit = z.infer<typeof remoteEdit>;

export const remoteEntry = z
  .object({
    name,
    address,
    region: z.string(),
    addressing: addressing.optional(),
    hasCaCertificate: z.boolean(),
    state: z.enum(["active", "draining", "lost", "promoting", "switching", "emptying"]).meta({
      description: "`lost`: given up, and about to be forgotten. Only a `Mirror` has the last three",
    }),
    backup,
    mirrorOf,
    ...mirrorSettings.partial().shape,
    unknownBackups: z.int().min(1).optional().meta({
      description: "For a mirror: the backups there that the cluster does not know",
    }),
    standby: z.enum(["following", "handing-over"]).optional().meta({ description: standby }),
    protection: protection.optional(),
    readOnly: onlyTrue.optional().meta({ description: "The cluster was restored to rehearse. `takeOver` ends that" }),
    keyCheck: z.string().meta({ description: "A fingerprint of the recovery key" }),
    ...settings.shape,
    stored: filesAndBytes.meta({ description: "The files and versions that have a replica there" }),
    pending: filesAndBytes.meta({ description: "Those that are still to be uploaded" }),
    history: remoteHistory.optional(),
    leavesObjects,
    contested: onlyTrue.optional().meta({
      description:
        "A copy or the original of this cluster has used it too. A removal or a prune needs `takeOver` first",
    }),
  })
  .meta({ id: "Remote" });
export type RemoteJson = z.infer<typeof remoteEntry>;

export const addedRemote = z
  .object({
    ...remoteEntry.shape,
    recoveryKey: z.string().meta({ description: "Opens the remote without the cluster. It is returned only once" }),
    sharesDisk: onlyTrue.optional().meta({ description: "The folder is on a disk that holds the data too" }),
    keepsVersions: onlyTrue.optional().meta({
      description:
        "A warning: the bucket keeps versions, so deleting frees no space. It needs a lifecycle rule with " +
        "`NoncurrentVersionExpiration` and `ExpiredObjectDeleteMarker`",
    }),
  })
  .meta({ id: "AddedRemote" });
export type AddedRemote = z.infer<typeof addedRemote>;

export const changedRemote = z
  .object({
    ...remoteEntry.shape,
    recoveryKey: addedRemote.shape.recoveryKey.optional().meta({ description: "The new one, after `rotateKey`" }),
    keptBackups: count
      .optional()
      .meta({ description: "After `takeOver`: how many backups of the previous owner stay" }),
    needsOldKey: onlyTrue.optional().meta({
      description:
        "The remote or a mirror has not got the new key yet. Keep both recovery keys until each has a new backup",
    }),
  })
  .meta({ id: "ChangedRemote" });
export type ChangedRemote = z.infer<typeof changedRemote>;

export const remoteList = z.object({ remotes: z.array(remoteEntry) }).meta({ id: "RemoteList" });
export type RemoteList = z.infer<typeof remoteList>;

/** The response to `GET /v1/remotes`: all that a client learns there. */
export const remoteNames = z.object({ remotes: z.array(z.object({ name })) }).meta({ id: "RemoteNames" });
export type RemoteNames = z.infer<typeof remoteNames>;

const next = z.string().nullable().meta({ description: "Send it as `after` to continue; null at the end" });

export const remoteVerificationPage = z
  .object({
    files: count.meta({ description: "The files and versions that were checked" }),
    bytes: count,
    damagedFiles: count.meta({ description: "Those whose replica there is missing or wrong" }),
    backups: count.meta({ description: "The metadata backups that were checked" }),
    damagedBackups: count.meta({
      description: "The backups, on any remote, that need something which was damaged or gone, even if it is repaired",
    }),
    damagedBackupIds: z.array(z.string()).meta({ description: "Their ids. Another page may name the same backup" }),
    otherPoint: z.object({ id: z.string(), at: z.iso.datetime() }).optional().meta({
      description: "Set if a restore would take this point, which the cluster does not know, instead of the status's",
    }),
    historyFiles: count.meta({
      description: "The deleted and replaced files that were checked for the backups",
    }),
    historyBytes: count,
    damagedPoints: z
      .array(z.object({ remote: z.string(), id: z.string(), at: z.iso.datetime() }))
      .meta({ description: "The backups, on any remote, that lack files because of the damage" }),
    lostFiles: count.meta({ description: "The files and versions that those backups lack" }),
    losses: z
      .array(
        z.object({
          clientId: z.string(),
          kind: z.enum(["file", "version", "upload"]).meta({
            description: "In the newest of its backups: a current file, an earlier version, or a part of an upload",
          }),
          name: z.string().meta({ description: "As that backup has it. It may be empty for an upload" }),
          points: count.meta({ description: "How many backups lack it" }),
          firstAt: z.iso.datetime().meta({ description: "The time of the oldest of them" }),
          lastAt: z.iso.datetime().meta({ description: "The time of the newest of them" }),
        }),
      )
      .meta({ description: "The first 100 of those files" }),
    skippedRemotes: z.array(z.string()).meta({
      description: "Other remotes with backups that could not be read. Files that only those need were not checked",
    }),
    next,
  })
  .meta({ id: "RemoteVerificationPage" });
export type VerificationPage = z.infer<typeof remoteVerificationPage>;

/** What one request to `POST /v1/cluster/remotes/{remote}/prune` has deleted or, with `dryRun`, would delete. */
export const remotePruningPage = z
  .object({
    backups: z.array(
      z.object({
        id: z.string(),
        at: z.iso.datetime().nullable().meta({ description: "Null if the backup cannot be read" }),
        bytes: count,
      }),
    ),
    objects: count.meta({ description: "Objects with replicas, and unfinished uploads" }),
    bytes: count,
    keptFor: z.array(z.string()).meta({
      description:
        "Other remotes whose unknown backups may need the objects. Those stay until these remotes are pruned",
    }),
    next,
  })
  .meta({ id: "RemotePruningPage" });
export type PruningPage = z.infer<typeof remotePruningPage>;

const listedBackup = z
  .object({
    id: z.string(),
    at: z.iso.datetime(),
    index: count.meta({ description: "The backup has every change up to this log index" }),
    kind: z.enum(["point", "partial", "legacy"]).meta({
      description:
        "`point`: a recovery point, which waits for no upload; `partial`: some files were still to be uploaded; `legacy`: made below cluster level 9",
    }),
    files: count.optional().meta({ description: "The current files that a restore brings back. Omitted for `legacy`" }),
    missingFiles: count.optional().meta({ description: "Those that it does not. Omitted for `legacy`" }),
    hasDamage: z.boolean().meta({ description: "Whether an object that it may need was found damaged or gone" }),
    isLost: z.boolean().optional().meta({ description: "It cannot be read at all" }),
    isDefault: z.boolean().meta({ description: "Whether a restore takes it, unless told otherwise" }),
    encryptionKeys: z.array(z.string()).optional().meta({
      description: "The names of the encryption keys, any of which opens the restored cluster. Omitted for `legacy`",
    }),
    keptFor: z.array(z.string()).optional().meta({
      description:
        "Why it stays: `recent`, `newest-point`, `before-gaps`, `first`, `hour`, `day`, `read`, `mirror` or `protected`. Later releases may add reasons. Empty if it is about to be deleted",
    }),
    wouldExpire: onlyTrue.optional().meta({ description: "The settings in the query would delete it" }),
  })
  .meta({ id: "ListedBackup" });
export type ListedBackup = z.infer<typeof listedBackup>;

export const backupList = z
  .object({
    name,
    backups: z.array(listedBackup).meta({ description: "From oldest to newest" }),
    unknownPoints: z
      .array(listedBackup.pick({ id: true, at: true }))
      .optional()
      .meta({
        description:
          "With `unknown`: the recovery points there that the cluster does not know, oldest first. Only `deposito export` and `deposito restore` read them",
      }),
  })
  .meta({ id: "BackupList" });
export type BackupListJson = z.infer<typeof backupList>;

/** The body of `POST /v1/cluster/remotes/{remote}/forget`. It has exactly one of the fields. */
export const backupSelection = z
  .strictObject({
    ids: z.array(z.string().max(64)).min(1).max(1024).optional().meta({
      description:
        "These backups. A dry run refuses an id that is not listed, and a real run takes it as removed already",
    }),
    before: z.iso.datetime({ offset: true }).optional().meta({
      description:
        "The backups before this time, except the newest, the newest recovery point and one that is becoming a point",
    }),
  })
  .meta({ id: "BackupSelection" });
export type BackupSelection = z.infer<typeof backupSelection>;

export const remoteBackup = z
  .object({
    name,
    at: z.iso.datetime(),
    bytes: count,
    ...listedBackup.pick({ id: true, index: true, kind: true }).partial().shape,
    encryptionKey: z
      .string()
      .optional()
      .meta({ description: "The name of the encryption key that a restored cluster needs" }),
  })
  .meta({ id: "RemoteBackup" });
export type RemoteBackup = z.infer<typeof remoteBackup>;

/** The response to `DELETE /v1/cluster/remotes/{remote}`. It describes the remote as it was before the request. */
export const remoteRemoval = z
  .object({
    name,
    state: z.enum(["active", "draining", "lost", "removed"]).meta({ description: "The state after the request" }),
    backup,
    mirrorOf,
    stored: filesAndBytes.meta({ description: "The files and versions that have a replica there" }),
    onlyThere: filesAndBytes.meta({ description: "Those of them that no node holds" }),
    neededBytes: count.meta({ description: "The most space that the nodes need to take the replicas back" }),
    freeBytes: count.meta({ description: "The space that the nodes have for replicas" }),
    lacksSpace: onlyTrue.optional().meta({
      description: "The nodes lack the space for `onlyThere`, so the removal is refused",
    }),
    mirrors: z.array(z.string()).optional().meta({
      description: "The backup's mirrors. With any, the removal is refused, and `accept-data-loss` forgets them too",
    }),
    leavesObjects,
    detaches: onlyTrue.optional().meta({
      description:
        "Nothing is deleted there, because `deleteObjects` is not set. The recovery key still opens the points",
    }),
    history: remoteHistory.optional(),
    backups: count.optional().meta({ description: "How many backups go with the remote" }),
    dependentRemotes: z
      .array(z.string())
      .optional()
      .meta({ description: "Other remotes, whose existing backups need the files that lie on this one" }),
    ruleCount: count.meta({ description: "How many folder rules name the remote" }),
    rules: z.array(z.object({ clientId: z.string(), folder: z.string() })).meta({ description: "The first of them" }),
    consequences,
  })
  .meta({ id: "RemoteRemoval" });
export type RemoteRemoval = z.infer<typeof remoteRemoval>;
