/** The error for a multipart upload that does not exist, or has ended. */

import { DepositoError } from "../../base/errors.ts";

export class NoSuchUploadError extends DepositoError {
  readonly uploadId: string;

  constructor(uploadId: string) {
    super(
      "upload-not-found",
      "The specified upload does not exist. The upload ID may be invalid, or the upload may have been aborted or completed.",
    );
    this.uploadId = uploadId;
  }
}
