/** JSON schemas of the HTTP API for mirrors: copies of the backup in other stores. */

import { z } from "zod";
import { addedRemote, addRemoteRequest, mirrorSettings, remoteEdit, remoteEntry } from "./remotes.ts";

const settings = remoteEntry.pick({ maxBytesPerSecond: true }).extend(mirrorSettings.shape);

/** The body of `POST /v1/cluster/mirrors`. */
export const addMirrorRequest = addRemoteRequest
  .pick({ name: true, address: true, region: true, addressing: true, caCertificate: true, credentials: true })
  .extend(settings.partial().shape)
  .meta({ id: "AddMirrorRequest" });
export type AddMirrorRequest = z.infer<typeof addMirrorRequest>;

/** The body of `PATCH /v1/cluster/mirrors/{mirror}`. Omitted fields are unchanged. */
export const mirrorEdit = addMirrorRequest
  .omit({ name: true })
  .partial()
  .extend({ takeOver: remoteEdit.shape.takeOver })
  .meta({ id: "MirrorEdit" });
export type MirrorEdit = z.infer<typeof mirrorEdit>;

export const mirrorEntry = remoteEntry
  .pick({ name: true, address: true, region: true, addressing: true, hasCaCertificate: true, unknownBackups: true })
  .extend({
    mirrorOf: z.string().meta({ description: "The backup's name. Its recovery key opens the mirror too" }),
    state: z.enum(["active", "promoting", "switching", "emptying"]).meta({
      description:
        "`promoting`: it becomes the backup once it has caught up; `switching`: the backup waits for its last round; " +
        "`emptying`: its objects are being deleted for its removal",
    }),
    ...settings.shape,
  })
  .meta({ id: "Mirror" });
export type MirrorJson = z.infer<typeof mirrorEntry>;

export const addedMirror = mirrorEntry
  .extend(addedRemote.pick({ sharesDisk: true, keepsVersions: true }).shape)
  .meta({ id: "AddedMirror" });
export type AddedMirror = z.infer<typeof addedMirror>;

export const mirrorList = z.object({ mirrors: z.array(mirrorEntry) }).meta({ id: "MirrorList" });
export type MirrorList = z.infer<typeof mirrorList>;

/** The body of `POST /v1/cluster/mirrors/{mirror}/promote`. */
export const promotionRequest = z
  .strictObject({
    standby: z.boolean().optional().meta({ description: "Make the new backup a standby" }),
    acceptDataLoss: z.boolean().optional().meta({
      description: "For a backup that is gone for good: switch at once, without the points that the mirror lacks",
    }),
  })
  .meta({ id: "PromotionRequest" });
export type PromotionRequest = z.infer<typeof promotionRequest>;

/** The response to a promotion or a removal, which may go on after it. */
export const mirrorProgress = z
  .object({
    name: z.string(),
    done: z.boolean().meta({ description: "False while the leader works on it. `GET /v1/cluster` shows the progress" }),
  })
  .meta({ id: "MirrorProgress" });
export type MirrorProgress = z.infer<typeof mirrorProgress>;
