import { z } from "zod";
import type { ErrorCode } from "../../base/errors.ts";
import { idSchema } from "../../base/id-schema.ts";
import { type ClientId, parseBlobId, parseClientId, parseSha256 } from "../../base/ids.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { parseFileName } from "../../catalog/model/names.ts";
import type { FileAttributes } from "../../catalog/model/types.ts";

const nonNegativeInt = z.int().min(0);
const match = z.union([
  z.object({ type: z.literal("any") }),
  z.object({ type: z.literal("tags"), tags: z.array(z.string()) }),
]);
const sha256 = idSchema(parseSha256);

/** What a client declared when it began an upload in parts. */
export const uploadInfo = z.object({
  /** Of the key that began it, which alone sees it. */
  clientId: idSchema(parseClientId),
  /** Whose files it counts among, where that is a further key of a client. */
  owner: idSchema(parseClientId).optional(),
  name: z.string().transform(parseFileName),
  sizeBytes: nonNegativeInt,
  sha256: sha256.optional(),
  contentType: z.string().optional(),
  replicas: z.int().optional(),
  /** Checked when the deposit is ordered. */
  attributes: z
    .record(z.string(), z.unknown())
    .transform((attributes) => attributes as FileAttributes)
    .optional(),
  preconditions: z
    .object({ ifMatch: match.optional(), ifNoneMatch: match.optional() })
    .transform(({ ifMatch, ifNoneMatch }): Preconditions => ({ ifMatch, ifNoneMatch })),
  /**
   * `Idempotency-Key` of the deposit, if the client gave one, so that it counts once even if the upload begins anew at
   * another node.
   */
  key: z.string().optional(),
  /** As the client sent it; returned when the upload is asked for. */
  metadata: z.string(),
});
export type UploadInfo = Readonly<z.output<typeof uploadInfo>>;

export function ownerOf({ clientId, owner = clientId }: Pick<UploadInfo, "clientId" | "owner">): ClientId {
  return owner;
}

/** How an upload ended. `refused` has the code and the message of the error that the deposit ended with. */
export const uploadResult = z.discriminatedUnion("type", [
  z.object({
    type: z.literal("deposited"),
    outcome: z.enum(["created", "replaced", "replicas-changed", "unchanged"]),
    version: nonNegativeInt,
    sha256,
  }),
  z.object({ type: z.literal("refused"), code: z.string().transform((code) => code as ErrorCode), detail: z.string() }),
]);
export type UploadResult = Readonly<z.output<typeof uploadResult>>;

/** Everything about an upload except its bytes. */
export const uploadRecord = z.object({
  facts: uploadInfo,
  /** The number of durable bytes; never all, because the last one is only stored by the deposit. */
  keptBytes: nonNegativeInt,
  /** CRC32 of these. */
  crc: nonNegativeInt,
  /** When the last part or the upload ended; for people. */
  touchedAt: z.number(),
  /** The idle time when this was written, counted while its node runs; undefined: none. */
  idleMs: z.number().min(0).optional(),
  /** The blob ids of all attempts to deposit it. One may be in the catalog although the answer was lost. */
  blobIds: z.array(idSchema(parseBlobId)).readonly(),
  end: uploadResult.optional(),
});
export type UploadRecord = Readonly<z.output<typeof uploadRecord>>;
