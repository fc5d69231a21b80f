/** Tells whether the `sha256` of a record can be compared with the digest of a local file. */

import type { FileRecordJson } from "../wire.ts";

/** Whether `sha256` is not the file's digest. Nodes of 0.6.0 send no `masked`, so the other two fields count too. */
export function hasMaskedDigest(record: Pick<FileRecordJson, "masked" | "encryption" | "undecryptable">): boolean {
  return record.masked === true || record.encryption === "sse-c" || record.undecryptable === true;
}
