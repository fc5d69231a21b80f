/** The interface through which the HTTP API uses resumable uploads (tus). `upload-router.ts` implements it. */

import type { UploadId } from "../../base/ids.ts";
import type { UploadPart, UploadState } from "../../storage/uploads/upload-holder.ts";
import type { UploadInfo } from "../../storage/uploads/upload-record.ts";
import type { Grant } from "../request/grant.ts";

/** The operations of `UploadHolder`, but authorised by a grant and available on any node. */
export interface ClientUploads {
  create(grant: Grant, info: Omit<UploadInfo, "clientId">, signal?: AbortSignal): Promise<UploadState>;
  status(grant: Grant, uploadId: UploadId): Promise<UploadState>;
  append(grant: Grant, uploadId: UploadId, part: Omit<UploadPart, "provenBy">): Promise<UploadState>;
  remove(grant: Grant, uploadId: UploadId): Promise<void>;
}
