/**
 * How an encrypted file's blob was sealed. The blob is ordinary ciphertext to holders, repair and remotes, so its own
 * size and digest are not those of the file. `contentOf` gives the file's. `node/encryption/` has the cryptography.
 */

import type { BlobId, Sha256 } from "../../base/ids.ts";
import { choiceOf, fieldsOf, integerOf, malformed, sha256Field, sha256Of } from "../codec/fields.ts";
import type { Field } from "../codec/layouts.ts";
import { partSizesField } from "./attributes.ts";
import { type FileRecord, type Seal, sealKinds } from "./types.ts";

export const saltBytes = 16;
export const keyIdBytes = 8;

/** The size and digest of a file's bytes. An encrypted file's digest is masked, so only equality means something. */
export interface Content {
  readonly sizeBytes: number;
  readonly sha256: Sha256;
}

/** A blob, or a command that describes one. */
export interface DescribedBytes extends Content {
  readonly seal?: (Content & Pick<Seal, "kind">) | undefined;
}

export function contentOf(blob: DescribedBytes): Content {
  return blob.seal ?? blob;
}

/** The size that users see, and that quotas count. */
export function sizeOf({ blob }: Pick<FileRecord, "blob">): number {
  return contentOf(blob).sizeBytes;
}

/** The cluster's key that a reader needs. Undefined for a plain file, and for one under a customer's key. */
export function clusterKeyIdOf({ seal }: { readonly seal?: Seal | undefined }): string | undefined {
  return seal?.kind === "customer" ? undefined : seal?.keyId;
}

/** The id of a version's first blob, which identifies the version even after it has been encrypted. */
export function firstBlobId({ blob }: Pick<FileRecord, "blob">): BlobId {
  return blob.plainId ?? blob.blobId;
}

/** Whether readers get the same bytes from both, and need the same key for them. */
export function hasSameContent(one: DescribedBytes, other: DescribedBytes): boolean {
  const [first, second] = [contentOf(one), contentOf(other)];
  return first.sizeBytes === second.sizeBytes && first.sha256 === second.sha256 && one.seal?.kind === other.seal?.kind;
}

/** The seal of the blob that has these blobs one after the other. `sha256` is the masked digest of the whole. */
export function joinSeals([first, ...others]: readonly [Seal, ...Seal[]], sha256: Sha256): Seal {
  const seals = [first, ...others];
  return {
    kind: first.kind,
    keyId: first.keyId,
    sizeBytes: seals.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    sha256,
    partSizes: seals.flatMap(({ partSizes }) => partSizes),
    salts: Buffer.concat(seals.map(({ salts }) => salts)),
  };
}

/** Enough to describe the file, but not to read it. */
export function withoutParts(seal: Seal): Seal {
  return { ...seal, partSizes: [], salts: Buffer.alloc(0) };
}

export const sealField: Field<Seal> = {
  write: ({ kind, keyId, sizeBytes, sha256, partSizes, salts }) => [
    sealKinds.indexOf(kind),
    Buffer.from(keyId, "hex"),
    sizeBytes,
    sha256Field(sha256),
    partSizesField.write(partSizes),
    salts,
  ],
  read(value) {
    const [kind, keyId, sizeBytes, sha256, sizes, salts] = fieldsOf(value, 6);
    const partSizes = partSizesField.read(sizes);
    return {
      kind: choiceOf(kind, sealKinds),
      keyId: bytesOf(keyId, keyIdBytes).toString("hex"),
      sizeBytes: integerOf(sizeBytes),
      sha256: sha256Of(sha256),
      partSizes,
      // Copied, because the value is a view of a whole row or log entry.
      salts: Buffer.from(bytesOf(salts, saltBytes * partSizes.length)),
    };
  },
};

function bytesOf(value: unknown, length: number): Buffer {
  if (!Buffer.isBuffer(value) || value.length !== length) throw malformed(`${length} bytes`, value);
  return value;
}
