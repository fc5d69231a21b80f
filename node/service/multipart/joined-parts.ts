/** Turns the stored parts of an upload into the bytes of the deposit that completes it. */

import { hash } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { type BodyHash, hashInline, hashInWorker } from "../../base/hash/body-hash.ts";
import type { Sha256 } from "../../base/ids.ts";
import { copyTransient } from "../../base/transient-buffers.ts";
import { s3Tag } from "../../catalog/model/preconditions.ts";
import { contentOf, hasSameContent, joinSeals, sizeOf } from "../../catalog/model/seal.ts";
import type { FileRecord, Seal } from "../../catalog/model/types.ts";
import type { FileKey } from "../../encryption/file-key.ts";
import { minWorkerHashBytes } from "../deposit/body-reader.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { Retrieval } from "../types.ts";
import { ReplacedPartError } from "./replaced-part.ts";
import { type ClientUploads, partNumberOf } from "./upload-store.ts";

export interface Joining {
  readonly uploads: ClientUploads;
  /** They are all plain, or all encrypted with the same key. */
  readonly parts: readonly FileRecord[];
  /** That key. A completion need not bring a customer's, unless there is an `inspector`. */
  readonly key: FileKey | undefined;
  /** Gets all bytes of the object before it is stored. `end` may refuse them with a `DepositoError`. */
  readonly inspector: { update(chunk: Uint8Array): void; end(): void } | undefined;
}

/** Holders link the parts' blobs, encrypted ones too. The body is read only if they cannot. */
export async function joinParts(
  joining: Joining,
): Promise<Pick<DepositRequest, "body" | "reusable" | "declaredBytes" | "seal">> {
  const [first, ...others] = joining.parts.flatMap(({ blob }) => blob.seal ?? []);
  const seal = first && joinSeals([first, ...others], await maskedDigest(joining, first));
  // Plain parts are inspected on their way through this node, so they are then not linked.
  const inspector = seal === undefined ? joining.inspector : undefined;
  const declaredBytes = joining.parts.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
  const { minLinkedBytes } = joining.uploads.service.multipart;
  const parts = inspector === undefined && declaredBytes >= minLinkedBytes ? joining.parts : undefined;
  return { body: concatBlobs({ ...joining, inspector }), reusable: { parts }, declaredBytes, seal };
}

/** This node reads an encrypted object if it must be inspected, or if no holder has hashed it during the upload. */
async function maskedDigest(joining: Joining, { kind }: Seal): Promise<Sha256> {
  const { uploads, parts, key, inspector } = joining;
  if (kind === "customer" || key === undefined) {
    if (inspector !== undefined) await readContent(joining);
    // A customer's digest is never shown, so one that is derived from the parts' digests will do.
    return hash("sha256", parts.map(({ blob }) => contentOf(blob).sha256).join("")) as Sha256;
  }
  const assembled = inspector === undefined ? await uploads.service.multipart.assembledSha256(parts) : undefined;
  if (assembled !== undefined) return assembled;
  const sizeBytes = parts.reduce((sum, part) => sum + sizeOf(part), 0);
  const contentHash = sizeBytes < minWorkerHashBytes ? hashInline() : hashInWorker();
  try {
    await readContent(joining, contentHash);
    return key.mask(await contentHash.digest());
  } finally {
    contentHash.drop();
  }
}

/** Decrypts the parts, and passes their bytes to the inspector and to `contentHash`. */
async function readContent({ uploads, parts, key, inspector }: Joining, contentHash?: BodyHash): Promise<void> {
  for (const part of parts) {
    const retrieval = (await retrievePart(uploads, part)).withKey(key);
    for await (const chunk of retrieval.read({ start: 0, end: sizeOf(part) }, new AbortController().signal)) {
      inspector?.update(chunk);
      await contentHash?.add([chunk]);
    }
  }
  inspector?.end();
}

async function* concatBlobs({ uploads, parts, inspector }: Joining): AsyncGenerator<Uint8Array> {
  const signal = new AbortController().signal;
  for (const part of parts) {
    const retrieval = await retrievePart(uploads, part);
    for await (const chunk of retrieval.readBlob({ start: 0, end: part.blob.sizeBytes }, signal)) {
      inspector?.update(chunk);
      yield copyTransient(chunk);
    }
  }
  inspector?.end();
}

/**
 * Compares blobs, not versions: a delayed attempt that the client abandoned may have rewritten the same bytes. If they
 * are encrypted they then have another seal, which only a retry of the completion can use.
 */
async function retrievePart({ service, context }: ClientUploads, part: FileRecord): Promise<Retrieval> {
  const retrieval = await service.retrieve(context.grant, part.name);
  const { blob } = retrieval.record;
  const isResent = isSamePart(retrieval.record, part);
  if (blob.sha256 === part.blob.sha256 || (isResent && blob.seal === undefined)) return retrieval;
  const message = `part ${partNumberOf(part)} was replaced while the upload was being completed`;
  throw isResent ? new DepositoError("upload-conflict", message) : new ReplacedPartError(message);
}

/** A CRC digest differs with each write. Such a part is compared by what the completion names: its ETag and checksum. */
function isSamePart(one: FileRecord, other: FileRecord): boolean {
  if (hasSameContent(one.blob, other.blob)) return true;
  const haveSameChecksum = one.attributes?.checksum?.value === other.attributes?.checksum?.value;
  return haveSameChecksum && s3Tag(one) === s3Tag(other) && sizeOf(one) === sizeOf(other);
}
