/** Aborts the unfinished S3 multipart uploads to a folder, whoever started them. */

import { uploadName } from "../../catalog/model/multipart-names.ts";
import { allFilesBucket } from "../../catalog/model/object-names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { UploadEntry } from "../multipart/list-uploads.ts";
import { NoSuchUploadError } from "../multipart/no-such-upload.ts";
import {
  abortAndRemove,
  type ClientUploads,
  findUpload,
  listParts,
  maxParts,
  pageOfUploads,
} from "../multipart/upload-store.ts";
import { type CleanupResult, type CleanupScope, requireOnWhole } from "../request/cleanup.ts";
import { forbidden } from "../request/permissions.ts";

const uploadsPerStep = 100;

/** Takes one step. An upload that got a part after `asOf` stays. @throws {DepositoError} `forbidden`, `no-quorum` */
export async function cleanUpUploads(
  uploads: ClientUploads,
  { prefix, skipsSubfolders, asOf, isDryRun }: CleanupScope,
  after: UploadEntry | undefined,
): Promise<CleanupResult<UploadEntry>> {
  const { grant } = uploads.context;
  for (const action of ["s3:ListBucketMultipartUploads", "s3:AbortMultipartUpload"] as const) {
    requireOnWhole(grant, "add", prefix, action);
    if (!grant.hasFullAccess && !grant.may("others-uploads", prefix, { action, isPrefix: true }))
      throw forbidden("not abort the uploads of other keys: ask an administrator");
  }
  grant.includeOthersUploads(prefix, { isPrefix: true });
  const delimiter = skipsSubfolders ? "/" : undefined;
  const { entries, isTruncated } = await pageOfUploads(uploads, { prefix, delimiter, after, limit: uploadsPerStep });
  const sums = { count: 0, bytes: 0, locked: 0, newer: 0 };
  let partsRead = 0;
  for (const { id, target } of entries) {
    if (id === undefined) continue;
    const upload = await findUpload(uploads, { id, target });
    if (upload === undefined) continue;
    const parts = await listParts(uploads, uploadName({ id, target }));
    if ([upload.record, ...parts].some(({ version }) => version > asOf.index)) sums.newer += 1;
    else if (isDryRun || (await abort(uploads, target, id))) {
      sums.count += 1;
      sums.bytes += parts.reduce((sum, part) => sum + sizeOf(part), 0);
    }
    partsRead += parts.length;
    if (partsRead >= maxParts || uploads.context.isAborted?.() === true) return { ...sums, next: { id, target } };
  }
  return { ...sums, next: isTruncated ? entries.at(-1) : undefined };
}

/** Returns false if another request has ended the upload. */
async function abort(uploads: ClientUploads, target: string, id: string): Promise<boolean> {
  try {
    await abortAndRemove(uploads, { bucket: allFilesBucket, key: target }, id);
    return true;
  } catch (error) {
    if (error instanceof NoSuchUploadError) return false;
    throw error;
  }
}
