/** Finds the upload that a request names, and checks that the request agrees with how the upload was created. */

import type { IncomingHttpHeaders } from "node:http";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import type { FileEncryption } from "../../../encryption/types.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { parseLockHeaders } from "../../../s3-format/object/lock.ts";
import { type ClientUploads, readUploadToWrite, type Upload } from "../../../service/multipart/upload-store.ts";
import { requestContextOf, type S3Exchange, type S3Options } from "../exchange.ts";

export function clientUploads({ service }: S3Options, exchange: S3Exchange): ClientUploads {
  return { service, context: requestContextOf(exchange) };
}

/**
 * Returns the upload `id` of the requested object, unless it was aborted.
 * @throws {NoSuchUploadError}; {S3Error} `InvalidRequest` if the request asks for a protection that the upload lacks
 */
export async function requireUpload(uploads: ClientUploads, exchange: S3Exchange, id: string): Promise<Upload> {
  const upload = await readUploadToWrite(uploads, { id, target: prefixOf(exchange.bucket) + exchange.key });
  requireProtections(upload, exchange.request.headers);
  return upload;
}

/** Only CreateMultipartUpload sets the lock and the ACL. Some libraries repeat its headers with the later requests. */
export function requireProtections(
  { attributes: has = {} }: Pick<Upload, "attributes">,
  headers: IncomingHttpHeaders,
): void {
  const { retention, isHeld } = parseLockHeaders(headers);
  const isRetained =
    retention === undefined || (has.retention?.mode === retention.mode && has.retention.until >= retention.until);
  const isExposed = has.isPublic === true && (headers["x-amz-acl"] ?? "public-read") !== "public-read";
  if (isRetained && !isExposed && (isHeld !== true || has.isHeld === true)) return;
  throw new S3Error(
    "InvalidRequest",
    `this request asks for ${isExposed ? "an ACL" : "a lock"} that the upload was not created with: send those headers with CreateMultipartUpload`,
  );
}

/**
 * The encryption of the upload's parts, for a later request that asks for `requested`. Undefined if the upload is plain,
 * or if the request lacks its customer's key.
 * @throws {S3Error} `InvalidRequest` if the request asks for another; as `ClusterKeys.require` does
 */
export function encryptionOfUpload(
  { service }: ClientUploads,
  { encryption }: Pick<Upload, "encryption">,
  requested: FileEncryption | undefined,
): FileEncryption | undefined {
  const isCustomers = encryption?.kind === "customer";
  if (requested && (requested.kind !== encryption?.kind || (isCustomers && requested.key.id !== encryption.keyId)))
    throw new S3Error(
      "InvalidRequest",
      "this request asks for an encryption or a key that the upload was not created with: send the same headers as with CreateMultipartUpload",
    );
  if (encryption === undefined || isCustomers) return requested;
  return { kind: encryption.kind, key: service.clusterKeys.require(encryption.keyId) };
}

/** @throws {S3Error} `InvalidRequest` if the upload is encrypted, and the request has not brought its key */
export function requireUploadKey(upload: Upload, encryption: FileEncryption | undefined): void {
  if (upload.encryption !== undefined && encryption === undefined)
    throw new S3Error(
      "InvalidRequest",
      "the upload was created with a customer's key (SSE-C): send it with this request too",
    );
}
