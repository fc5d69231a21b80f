/** The document of a bucket's default encryption, and the method and key that it or an upload names. */

import type { ServerSealKind } from "../../catalog/model/types.ts";
import { S3Error } from "../errors.ts";
import { documentShape, flag, group, type Parsed, text, unsupported } from "../xml/shape.ts";

export const encryptionDocument = documentShape("ServerSideEncryptionConfiguration", {
  Rule: group({
    ApplyServerSideEncryptionByDefault: group({ SSEAlgorithm: text(), KMSMasterKeyID: text() }),
    // A bucket key saves calls to a key service. Nodes make none, so both values hold.
    BucketKeyEnabled: flag,
    BlockedEncryptionTypes: group({
      EncryptionType: unsupported("deny s3:x-amz-server-side-encryption-customer-algorithm in a policy", ["", "NONE"]),
    }),
  }),
});

export const algorithmByKind = { s3: "AES256", kms: "aws:kms" } as const;
export const keyArnPrefix = "arn:aws:kms:";

/** Returns the name of the server's only key, or throws if it has none. */
type RequireKeyName = () => string | undefined;

/** @throws {S3Error} `MalformedXML`; as `parseServerKind` does */
export function parseDefaultEncryption(
  { Rule }: Parsed<typeof encryptionDocument>,
  requireKeyName: RequireKeyName,
): ServerSealKind {
  const { SSEAlgorithm, KMSMasterKeyID } = Rule?.ApplyServerSideEncryptionByDefault ?? {};
  if (SSEAlgorithm === undefined)
    throw new S3Error("MalformedXML", "the Rule must have ApplyServerSideEncryptionByDefault with an SSEAlgorithm");
  return parseServerKind(SSEAlgorithm, KMSMasterKeyID || undefined, requireKeyName);
}

/** @throws {S3Error} `InvalidArgument`, `KMS.NotFoundException` */
export function parseServerKind(
  algorithm: string | undefined,
  keyId: string | undefined,
  requireKeyName: RequireKeyName,
): ServerSealKind {
  if (algorithm !== algorithmByKind.kms) {
    if (keyId !== undefined) throw new S3Error("InvalidArgument", "a KMS key id needs the encryption method aws:kms");
    if (algorithm === algorithmByKind.s3) return "s3";
    throw new S3Error("InvalidArgument", "The encryption method specified is not supported: use AES256 or aws:kms");
  }
  const name = requireKeyName();
  if (keyId === undefined || keyId === name || keyId === keyArnPrefix + name) return "kms";
  throw new S3Error("KMS.NotFoundException", `the server has only the key ${name}: name that one, or none`);
}
