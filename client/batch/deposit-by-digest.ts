/**
 * Deposits a file by its sha256 alone, which avoids the upload if the stored file already has that content. The command
 * line uses this to skip unchanged files.
 */

import { type FileMetadata, pickMetadata } from "../base/file-metadata.ts";
import type { Connection } from "../connection/connection.ts";
import type { DepositAnswerJson } from "../wire.ts";
import { changeFiles } from "./batch-changes.ts";
import { CallBatcher } from "./call-batcher.ts";

/** A deposit of content that the file with this name may already have. */
export interface DigestDeposit extends FileMetadata {
  readonly name: string;
  readonly sha256: string;
  readonly size: number;
}

/**
 * Resolves to undefined if the content must be uploaded.
 * @throws {DepositoProblem} as `put` does; `no-such-route` from nodes of 0.2.0 and older.
 */
export type DepositByDigest = (file: DigestDeposit) => Promise<DepositAnswerJson | undefined>;

/** Returns a function that deposits by digest. Concurrent calls share a request. */
export function createDigestDepositor(connection: Connection, signal: AbortSignal | undefined): DepositByDigest {
  const batches = new CallBatcher((files: readonly DigestDeposit[]) => {
    const changes = files.map(({ name, sha256, size, ...metadata }) => ({
      name,
      deposit: { ...pickMetadata(metadata), sha256, size },
    }));
    return changeFiles(connection, changes, signal);
  }, jsonBytesOf);
  return async (file) => {
    const result = await batches.submit(file, signal);
    return "sha256" in result ? (result as DepositAnswerJson) : undefined;
  };
}

/** An upper bound on the JSON size, which keeps a batch of long names within the node's request size limit. */
function jsonBytesOf(file: DigestDeposit): number {
  return 3 * JSON.stringify(file).length;
}
