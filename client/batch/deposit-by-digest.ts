import { type FileMetadata, pickMetadata } from "../base/file-metadata.ts";
import type { Connection } from "../connection/connection.ts";
import type { DepositAnswerJson } from "../wire.ts";
import { changeFiles } from "./batch-changes.ts";
import { CallBatcher } from "./call-batcher.ts";

/** A deposit of bytes that the file of this name may have already. */
export interface DigestDeposit extends FileMetadata {
  readonly name: string;
  readonly sha256: string;
  readonly size: number;
}

/** Resolves to undefined where the cluster needs the bytes. @throws {DepositoProblem} as `put`; `no-such-route` from 0.2.0 and before */
export type DepositByDigest = (file: DigestDeposit) => Promise<DepositAnswerJson | undefined>;

/** Deposits files without sending their bytes. Calls that are made at the same time share a request. */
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

/** An upper bound, which keeps a batch of long names within the size that a node accepts. */
function jsonBytesOf(file: DigestDeposit): number {
  return 3 * JSON.stringify(file).length;
}
