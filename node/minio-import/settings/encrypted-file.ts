/**
 * Decrypts a file of users, policies or settings, which MinIO encrypts whenever it has a key:
 *
 *   1 │ length (4) │ JSON with the sealed data key │ chunks as in the admin API
 */

import type { CipherGCMTypes } from "node:crypto";
import { z } from "zod";
import { openChunks } from "../../s3-format/admin/envelope.ts";
import { ciphers } from "../format/dare.ts";
import { base64Bytes, jsonOf, type MasterKey, openDataKey } from "../format/data-key.ts";
import { systemBucket } from "../format/disks.ts";
import { UnreadableError } from "../problems.ts";

const prefixBytes = 5;
const headerSchema = z.object({
  keyid: z.string(),
  kmskey: base64Bytes,
  algorithm: z.enum(["AES-256-GCM", "ChaCha20-Poly1305"]),
  nonce: base64Bytes,
});

/** `path` is the file's key in MinIO's own bucket. @throws {UnreadableError} */
export function decryptFile(master: MasterKey | undefined, path: string, file: Buffer): Buffer {
  const end = file[0] === 1 && file.length > prefixBytes ? prefixBytes + file.readUInt32LE(1) : 0;
  const header = headerSchema.safeParse(jsonOf(file.subarray(prefixBytes, end))).data;
  if (header === undefined)
    throw new UnreadableError("encrypted", "the file is damaged, or encrypted in an unknown format");
  // Some older releases left out the bucket.
  const contexts = [`${systemBucket}/${path}`, path].map((bound) => new Map([[systemBucket, bound]]));
  const key = openDataKey(master, { keyName: header.keyid, sealed: header.kmskey, contexts });
  const cipher = ciphers[header.algorithm === "AES-256-GCM" ? 0 : 1] as CipherGCMTypes;
  try {
    return openChunks(cipher, key, header.nonce, file.subarray(end));
  } catch {
    throw new UnreadableError("damaged", "the encrypted file failed authentication");
  }
}
