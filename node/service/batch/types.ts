import type { DepositoError } from "../../base/errors.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { BatchIdempotency } from "../request/batch-idempotency.ts";
import type { DepositRequest, EditRequest } from "../request/file-requests.ts";
import type { DepositResult, RemoveRequest, RemoveResult, RequestContext } from "../types.ts";

/** What came of one file of many: a refused one stops no other. */
export type ItemResult<Value> = { readonly value: Value } | { readonly refusal: DepositoError };

/** What all files of one request have in common. The read barrier was passed before. */
export interface BatchContext
  extends Pick<RequestContext, "grant" | "isAborted" | "onAbort">,
    Pick<EditRequest, "onCopy"> {
  /** Where the client may repeat the request, which then counts once for each file. */
  readonly idempotency?: BatchIdempotency | undefined;
}

/** A small file with its bytes. */
export interface SmallDeposit extends Pick<DepositRequest, "name" | "metadata" | "preconditions"> {
  readonly bytes: Uint8Array;
  readonly declaredSha256?: Sha256 | undefined;
}

/** What many requests for single files could ask as well. */
export type FileChange =
  /** A deposit without its bytes, for a file that may have them. */
  | {
      readonly type: "deposit";
      readonly name: FileName;
      readonly sha256: Sha256;
      readonly sizeBytes: number;
      readonly metadata: FileMetadata;
      readonly preconditions: Preconditions;
    }
  | ({ readonly type: "edit" } & Pick<EditRequest, "name" | "metadata" | "newName" | "noOverwrite" | "preconditions">)
  | ({ readonly type: "remove"; readonly name: FileName; readonly preconditions: Preconditions } & Pick<
      RemoveRequest,
      "needsNoFile"
    >);

export type ChangeResult =
  | ({ readonly type: "deposited" } & DepositResult)
  | { readonly type: "bytes-needed" }
  | { readonly type: "edited"; readonly record: FileRecord }
  | ({ readonly type: "removed" } & RemoveResult);

/** The verbs for many files of a client at once; one result for each, in their order. */
export interface BatchOperations {
  depositBatch(context: BatchContext, files: readonly SmallDeposit[]): Promise<readonly ItemResult<DepositResult>[]>;
  changeBatch(context: BatchContext, changes: readonly FileChange[]): Promise<readonly ItemResult<ChangeResult>[]>;
}
