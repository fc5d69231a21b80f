/**
 * Hides the digests of an encrypted file's bytes before they reach the log, and reveals them to readers. Without the
 * key, a guess of the bytes cannot be confirmed.
 */

import { DepositoError } from "../base/errors.ts";
import type { Sha256 } from "../base/ids.ts";
import { maxAttributeLength } from "../catalog/model/limits.ts";
import { s3Tag } from "../catalog/model/preconditions.ts";
import type { FileAttributes, FileBlob, FileRecord, Mutable, Seal } from "../catalog/model/types.ts";
import type { FileKey } from "./file-key.ts";
import type { ClusterKeys, FileEncryption } from "./types.ts";

/**
 * The key that opens a seal.
 * @throws {DepositoError} `customer-key-needed`, `wrong-customer-key`, `encryption-key-missing`
 */
export function requireKey(keys: ClusterKeys, { kind, keyId }: Seal, customerKey?: FileKey): FileKey {
  if (kind !== "customer") return keys.require(keyId);
  if (customerKey === undefined)
    throw new DepositoError(
      "customer-key-needed",
      "the file is encrypted with a customer's key (SSE-C): send that key with an S3 request",
    );
  if (customerKey.id !== keyId)
    throw new DepositoError("wrong-customer-key", "the file is encrypted with another key than the request has");
  return customerKey;
}

/**
 * The SHA-256 that the HTTP API shows. It stays masked for a customer's key, and on a node that lacks the cluster's, so
 * that such files can still be listed and deleted.
 */
export function shownSha256(keys: ClusterKeys, { sha256, seal }: FileBlob): Sha256 {
  return seal === undefined ? sha256 : (findKey(keys, seal)?.unmask(seal.sha256) ?? seal.sha256);
}

/** Whether `shownSha256` stays masked, and so is not the digest of the file's bytes. */
export function staysMasked(keys: ClusterKeys, seal: Seal | undefined): boolean {
  return seal !== undefined && findKey(keys, seal) === undefined;
}

/** The ETag that S3 shows, without quotes. One that stays masked has a dash, so that no client takes it for an MD5. */
export function shownS3Tag(keys: ClusterKeys, record: Pick<FileRecord, "attributes" | "blob">): string {
  const tag = s3Tag(record).slice(1, -1);
  const { seal } = record.blob;
  if (seal === undefined || seal.kind === "customer") return tag;
  return findKey(keys, seal)?.unmask(tag) ?? (tag.includes("-") ? tag : `${tag}-1`);
}

/**
 * The ETag for new bytes whose plain one is `tag`. Unlike at Amazon, SSE-KMS keeps the MD5: a rule or a setting encrypts
 * without the program's knowledge, and programs such as rclone take any 32 hex digits for an MD5.
 */
export function newS3Tag({ kind, key }: FileEncryption, tag: string): string {
  return kind === "customer" ? key.opaqueTag(tag) : tag;
}

/** Turns attributes as readers see them into those to store. A customer's ETag stays, because listings lack the key. */
export function hideDigests({ kind, key }: FileEncryption, attributes: FileAttributes): FileAttributes {
  const { s3Tag: tag, checksum, partChecksums } = attributes;
  const seal = (value: Buffer) => key.sealComparable(value).toString("base64");
  const hidden: Mutable<FileAttributes> = { ...attributes };
  if (tag && kind !== "customer") hidden.s3Tag = key.mask(tag);
  if (checksum) hidden.checksum = { ...checksum, value: seal(Buffer.from(checksum.value)) };
  if (partChecksums) {
    const sealed = seal(Buffer.from(partChecksums, "base64"));
    hidden.partChecksums = sealed.length <= maxAttributeLength ? sealed : undefined;
  }
  return hidden;
}

/** A file's attributes as readers see them. Checksums are left out if the key is not at hand. */
export function shownAttributes(
  keys: ClusterKeys,
  record: Pick<FileRecord, "attributes" | "blob">,
  customerKey?: FileKey,
): FileAttributes | undefined {
  const { attributes, blob } = record;
  if (blob.seal === undefined || attributes === undefined) return attributes;
  const key = blob.seal.kind === "customer" ? customerKey : findKey(keys, blob.seal);
  const open = (sealed: string | undefined) => (sealed ? key?.openValue(Buffer.from(sealed, "base64")) : undefined);
  const { checksum } = attributes;
  const value = open(checksum?.value)?.toString();
  return {
    ...attributes,
    s3Tag: attributes.s3Tag && shownS3Tag(keys, record),
    checksum: checksum && value !== undefined ? { ...checksum, value } : undefined,
    partChecksums: open(attributes.partChecksums)?.toString("base64"),
  };
}

function findKey(keys: ClusterKeys, { kind, keyId }: Seal): FileKey | undefined {
  return kind === "customer" ? undefined : keys.all().find(({ id }) => id === keyId);
}
