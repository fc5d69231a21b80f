/** Fixed keys for tests of encrypted files. */

import { DepositoError } from "../../node/base/errors.ts";
import { FileKey } from "../../node/encryption/file-key.ts";
import type { ClusterKeys } from "../../node/encryption/types.ts";

export const testKey = new FileKey(Buffer.alloc(32, 1));

export const testKeys: ClusterKeys = {
  name: "test-key",
  current: () => testKey,
  require: () => testKey,
  all: () => [testKey],
};

/** The keys of a node that was started without the operator's key. */
export const missingKeys: ClusterKeys = { name: undefined, all: () => [], current: missing, require: missing };

function missing(): never {
  throw new DepositoError("encryption-key-missing", "this node lacks the key");
}
