/** The schemas of the cluster's encryption keys. They hold names and fingerprints, never a key. */

import { z } from "zod";

const operatorKey = z.object({ name: z.string(), fingerprint: z.string() }).meta({ id: "OperatorKey" });

const earlierBackups = z.object({
  remote: z.string(),
  reason: z.enum(["earlier-key", "plain-files"]),
  keys: z.array(operatorKey).meta({
    description: "With `earlier-key`: any of them restores these backups. Empty for backups from before release 0.9",
  }),
  oldestAt: z.iso.datetime().optional(),
  newestAt: z.iso
    .datetime()
    .optional()
    .meta({ description: "Omitted for unknown backups, which only a prune removes" }),
  hasLaterPoint: z.boolean().meta({ description: "If false, make a new backup before you forget these" }),
});

/** The response of the routes under `/v1/cluster/encryption-keys`. */
export const encryptionKeys = z
  .object({
    keys: z
      .array(
        z.object({
          id: z.string(),
          openedBy: z.array(operatorKey).meta({ description: "The operator's keys that open it, oldest first" }),
        }),
      )
      .meta({ description: "The cluster's keys. The last one encrypts new files; empty until encryption is set up" }),
    nodes: z.array(
      z.object({
        id: z.string(),
        isUp: z.boolean(),
        key: operatorKey.nullable().meta({ description: "As last reported; null if it has reported none" }),
        otherKey: operatorKey.nullable().meta({ description: "Its second key, during a rotation" }),
        opens: z.boolean().meta({ description: "Whether it can open the key for new files" }),
        erasure: z.enum(["none", "waiting", "pending", "done"]).meta({
          description:
            "Whether its disk is rid of the plain bytes of files that were encrypted later, and of what previous keys open. " +
            "`none`: there were none. `waiting`: the job or the rotation has not ended",
        }),
      }),
    ),
    earlierBackups: z.array(earlierBackups).meta({
      description:
        "The backups on remotes that need an earlier key, or may hold files from before their encryption. " +
        "A node's `erasure` does not cover them",
    }),
  })
  .meta({ id: "EncryptionKeys" });
export type EncryptionKeysJson = z.infer<typeof encryptionKeys>;

/** The response of `rotate` and `start-over`. */
export const encryptionKeyChange = z
  .object({
    ...encryptionKeys.shape,
    changed: z.boolean().meta({ description: "False if there was nothing to rotate" }),
    before: encryptionKeys.shape.keys.meta({ description: "The cluster's keys before the request" }),
    closedRemotes: z.array(z.string()).optional().meta({
      description: "After starting over: the remotes that need the lost key, and so take no files or backups",
    }),
  })
  .meta({ id: "EncryptionKeyChange" });
export type EncryptionKeyChangeJson = z.infer<typeof encryptionKeyChange>;
