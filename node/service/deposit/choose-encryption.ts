/** Chooses how a deposit is encrypted, and whether it may then use bytes that are already stored. */

import { defaultEncryption } from "../../catalog/folders/encryption.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileBlob, FileRecord } from "../../catalog/model/types.ts";
import { requireKey } from "../../encryption/digests.ts";
import type { FileEncryption } from "../../encryption/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";

/**
 * The encryption of a new file whose request asks for none.
 * @throws as `ClusterKeys.current` does
 */
export function encryptionFor(
  { replication: { catalog }, clusterKeys }: Pick<ServiceOptions, "replication" | "clusterKeys">,
  { clientId }: Pick<Grant, "clientId">,
  name: FileName,
): FileEncryption | undefined {
  const kind = defaultEncryption(catalog, rulesOf(catalog, { clientId, name }), name);
  return kind && { kind, key: clusterKeys.current() };
}

/**
 * The encryption that a blob has. The request supplies a customer's key.
 * @throws as `requireKey` does
 */
export function encryptionOf(
  { clusterKeys }: Pick<ServiceOptions, "clusterKeys">,
  { seal }: FileBlob,
  { encryption }: Pick<DepositRequest, "encryption">,
): FileEncryption | undefined {
  return seal && { kind: seal.kind, key: requireKey(clusterKeys, seal, encryption?.key) };
}

/** Holders may copy or link stored bytes only if those are the body itself, and the body is stored as it is. */
export function mayReuseBlobs(
  { seal, reusable }: Pick<DepositRequest, "seal" | "reusable">,
  encryption: FileEncryption | undefined,
): boolean {
  const { copySource, parts } = reusable ?? {};
  const isSealed = (file: FileRecord | undefined) => file?.blob.seal !== undefined;
  return seal !== undefined || !(encryption !== undefined || isSealed(copySource) || parts?.some(isSealed) === true);
}
