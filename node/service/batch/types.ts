/** The request and result types of the batch operations, which deposit, copy, edit or remove many files in one request. */

import type { DepositoError } from "../../base/errors.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import type { FileMetadata } from "../../catalog/model/file-metadata.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { BatchIdempotency } from "../request/batch-idempotency.ts";
import type { DepositRequest, EditRequest, IncomingBody } from "../request/file-requests.ts";
import type { DepositResult, RemoveRequest, RemoveResult, RequestContext } from "../types.ts";

/** The result for one file of a batch. A refusal does not affect the other files. */
export type ItemResult<Value> = { readonly value: Value } | { readonly refusal: DepositoError };

/** The context shared by all files of one request. The caller has already passed the read barrier. */
export interface BatchContext
  extends Pick<RequestContext, "grant" | "isAborted" | "onAbort">,
    Pick<EditRequest, "onCopy"> {
  /** Set if the client may retry the request. Makes the request idempotent for each file. */
  readonly idempotency?: BatchIdempotency | undefined;
}

/** A small file with its bytes. */
export interface SmallDeposit extends Pick<DepositRequest, "name" | "metadata" | "preconditions"> {
  readonly bytes: Uint8Array;
  readonly declaredSha256?: Sha256 | undefined;
}

/** The fields of a deposit that come from the file that it copies. */
export type CopyFields = IncomingBody & Pick<DepositRequest, "metadata" | "reusable" | "seal" | "version">;

/** One change in a batch. Each could also be sent as a single-file request. */
export type FileChange =
  /** A deposit by digest only. The result is `bytes-needed` unless the file already has these bytes. */
  | {
      readonly type: "deposit";
      readonly name: FileName;
      readonly sha256: Sha256;
      readonly sizeBytes: number;
      readonly metadata: FileMetadata;
      readonly preconditions: Preconditions;
    }
  | {
      readonly type: "copy";
      readonly name: FileName;
      readonly from: FileName;
      readonly preconditions: Preconditions;
      /** Looks up `from`. Called in the change's turn, because an earlier change of the batch may write that file. */
      readonly describe: () => Promise<CopyFields>;
    }
  | ({ readonly type: "edit" } & Pick<
      EditRequest,
      "name" | "metadata" | "resetsCount" | "newName" | "noOverwrite" | "overwritesUpTo" | "preconditions"
    >)
  | ({ readonly type: "remove"; readonly name: FileName; readonly preconditions: Preconditions } & Pick<
      RemoveRequest,
      "needsNoFile"
    >);

export type ChangeResult =
  | ({ readonly type: "deposited" } & DepositResult)
  | { readonly type: "bytes-needed" }
  | { readonly type: "edited"; readonly record: FileRecord }
  | ({ readonly type: "removed" } & RemoveResult);

/** The operations on many files of one client. Each returns one result per file, in request order. */
export interface BatchOperations {
  depositBatch(context: BatchContext, files: readonly SmallDeposit[]): Promise<readonly ItemResult<DepositResult>[]>;
  changeBatch(context: BatchContext, changes: readonly FileChange[]): Promise<readonly ItemResult<ChangeResult>[]>;
}
