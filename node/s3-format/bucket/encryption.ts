/** The document of a bucket's default encryption. */

import { documentShape, flag, group, text, unsupported } from "../xml/shape.ts";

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
