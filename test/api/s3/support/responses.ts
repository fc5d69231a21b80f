import assert from "node:assert/strict";
import { S3Error } from "../../../../node/api/s3/errors.ts";
import type { S3Response } from "./s3-client.ts";

/** The texts of all elements of that name, as they are written. */
export function elements(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, "g"))].map(([, text]) => text ?? "");
}

export function codeOf({ text }: S3Response): string | undefined {
  return elements(text, "Code")[0];
}

/** Of the answer that began an upload in parts. */
export function uploadIdOf({ text }: S3Response): string {
  return elements(text, "UploadId")[0] ?? assert.fail(`no upload was begun: ${text}`);
}

/** For `assert.throws` and `assert.rejects`. */
export function refusedWith(code: string): (error: unknown) => boolean {
  return (error) => error instanceof S3Error && error.code === code;
}
