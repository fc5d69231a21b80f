/** Helpers for inspecting S3 responses and errors. */

import assert from "node:assert/strict";
import { S3Error } from "../../../../node/s3-format/errors.ts";
import type { S3Response } from "./s3-client.ts";

/** Returns the text of every element with this name, without unescaping it. */
export function elements(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, "g"))].map(([, text]) => text ?? "");
}

export function codeOf({ text }: S3Response): string | undefined {
  return elements(text, "Code")[0];
}

/** Extracts the upload id from a CreateMultipartUpload response. */
export function uploadIdOf({ text }: S3Response): string {
  return elements(text, "UploadId")[0] ?? assert.fail(`the response has no UploadId: ${text}`);
}

/** Matches an S3 error code in `assert.throws` and `assert.rejects`. */
export function refusedWith(code: string): (error: unknown) => boolean {
  return (error) => error instanceof S3Error && error.code === code;
}
