/** Turns the stored parts of an upload into the bytes of the deposit that completes it. */

import { createHash } from "node:crypto";
import type { Sha256 } from "../../../base/ids.ts";
import { copyTransient } from "../../../base/transient-buffers.ts";
import { contentOf, hasSameContent, joinSeals, sizeOf } from "../../../catalog/model/seal.ts";
import type { FileRecord, Seal } from "../../../catalog/model/types.ts";
import type { FileKey } from "../../../encryption/file-key.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { type ClientUploads, partNumberOf } from "../../../service/multipart/upload-store.ts";
import type { DepositRequest } from "../../../service/request/file-requests.ts";
import type { Retrieval } from "../../../service/types.ts";

/** A smaller object is rewritten, which costs less than the directory and the syncs of a linked blob. */
const minLinkedBytes = 1024 * 1024;

export interface Joining {
  readonly uploads: ClientUploads;
  /** They are all plain, or all encrypted with the same key. */
  readonly parts: readonly FileRecord[];
  /** That key. A completion need not bring a customer's, unless there is an `inspector`. */
  readonly key: FileKey | undefined;
  /** Gets all bytes of the object before it is stored. `end` may refuse them with an `S3Error`. */
  readonly inspector: { update(chunk: Uint8Array): void; end(): void } | undefined;
}

/** Holders link the parts' blobs, encrypted ones too. The body is read only if they cannot. */
export async function joinParts(
  joining: Joining,
): Promise<Pick<DepositRequest, "body" | "parts" | "declaredBytes" | "seal">> {
  const [first, ...others] = joining.parts.flatMap(({ blob }) => blob.seal ?? []);
  const seal = first && joinSeals([first, ...others], await maskedDigest(joining, first));
  // Plain parts are inspected on their way through this node, so they are then not linked.
  const inspector = seal === undefined ? joining.inspector : undefined;
  const declaredBytes = joining.parts.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
  const parts = inspector === undefined && declaredBytes >= minLinkedBytes ? joining.parts : undefined;
  return { body: concatBlobs({ ...joining, inspector }), parts, declaredBytes, seal };
}

/** No holder can hash an encrypted object, so this node reads it once. A customer's digest is never shown. */
async function maskedDigest({ uploads, parts, key, inspector }: Joining, { kind }: Seal): Promise<Sha256> {
  const clusterKey = kind === "customer" ? undefined : key;
  const sha256 = createHash("sha256");
  for (const part of parts) {
    if (clusterKey === undefined) sha256.update(contentOf(part.blob).sha256);
    if (clusterKey === undefined && inspector === undefined) continue;
    const retrieval = (await retrievePart(uploads, part)).withKey(key);
    for await (const chunk of retrieval.read({ start: 0, end: sizeOf(part) }, new AbortController().signal)) {
      if (clusterKey !== undefined) sha256.update(chunk);
      inspector?.update(chunk);
    }
  }
  inspector?.end();
  const digest = sha256.digest("hex") as Sha256;
  return clusterKey?.mask(digest) ?? digest;
}

async function* concatBlobs({ uploads, parts, inspector }: Joining): AsyncGenerator<Uint8Array> {
  const signal = new AbortController().signal;
  try {
    for (const part of parts) {
      const retrieval = await retrievePart(uploads, part);
      for await (const chunk of retrieval.readBlob({ start: 0, end: part.blob.sizeBytes }, signal)) {
        inspector?.update(chunk);
        yield copyTransient(chunk);
      }
    }
    inspector?.end();
  } catch (error) {
    throw error instanceof S3Error ? error.toServiceError() : error;
  }
}

/**
 * Compares blobs, not versions: a delayed attempt that the client abandoned may have rewritten the same bytes. If they
 * are encrypted they then have another seal, which only a retry of the completion can use.
 */
async function retrievePart({ service, context }: ClientUploads, part: FileRecord): Promise<Retrieval> {
  const retrieval = await service.retrieve(context.grant, part.name);
  const { blob } = retrieval.record;
  if (blob.sha256 === part.blob.sha256) return retrieval;
  throw new S3Error(
    hasSameContent(blob, part.blob) ? "ServiceUnavailable" : "InvalidPart",
    `part ${partNumberOf(part)} was replaced while the upload was being completed`,
  );
}
