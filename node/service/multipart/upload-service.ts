/**
 * What S3 multipart uploads need from the service. An upload and its parts are hidden files, so they are stored and
 * read with the service's ordinary operations.
 */

import type { FileName } from "../../catalog/model/names.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import type { BatchOperations } from "../batch/types.ts";
import type { ListPage, ListRequest } from "../read/list-types.ts";
import type { DepositRequest, FileOperations } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";
import type { DepositResult, Retrieval } from "../types.ts";
import type { NamedFile } from "../versions/s3-find.ts";
import type { MultipartOperations } from "./operations.ts";

/** The part of `Service` that multipart uploads use. `../service.ts` describes each member. */
export interface UploadService extends Pick<FileOperations, "deposit" | "edit">, Pick<BatchOperations, "changeBatch"> {
  isValid(grant: Grant): boolean;
  storedDeposit(request: Pick<DepositRequest, "grant" | "name" | "idempotency">): Promise<DepositResult | undefined>;
  retrieve(grant: Grant, name: FileName): Promise<Retrieval>;
  record(grant: Grant, name: FileName, purpose?: Action): Promise<FileRecord>;
  list(request: ListRequest): Promise<ListPage>;
  readonly clusterKeys: ClusterKeys;
  readonly multipart: MultipartOperations;
  readonly rules: {
    replicasOf(file: NamedFile): number | undefined;
    maxReplicasOf(file: NamedFile): { readonly total: number; readonly onNodes: number };
  };
}
