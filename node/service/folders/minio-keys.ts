/**
 * Guards turning on a bucket's `hasMinioKeys`. S3 then cannot address a key that begins with `/`: a request for it would
 * read or delete another object. So the bucket must have none, and from then on the log refuses new ones.
 */

import { DepositoError } from "../../base/errors.ts";
import { uploadOutcomeOf } from "../../catalog/model/multipart-names.ts";
import { uploadsTo } from "../multipart/find-uploads.ts";
import { list } from "../read/list.ts";
import type { Grant } from "../request/grant.ts";
import { listS3Versions, type S3VersionsCursor } from "../versions/s3-list.ts";
import type { FolderOptions } from "./options.ts";

/** Runs `turnOn` unless it would hide something. @throws {DepositoError} `precondition-failed` */
export async function guardMinioKeys(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  turnOn: () => Promise<void>,
): Promise<void> {
  const refuseHidden = async (state: string) => {
    const problem = await describeHidden(options, grant.ofClient(), bucket);
    if (problem !== undefined) throw new DepositoError("precondition-failed", `${state} ${problem}`);
  };
  await refuseHidden("MinIO's keys would hide");
  await turnOn();
  // A write may have come between the scan and the command.
  await refuseHidden("MinIO's keys are now on, but hide");
}

/** Says what has a key with a leading slash, and how to remove the cause. */
async function describeHidden(options: FolderOptions, grant: Grant, bucket: string): Promise<string | undefined> {
  const prefix = `${bucket}/`;
  const files = await deepestPrefix(options, grant, prefix);
  if (files !== undefined)
    return (
      `the objects in ${files}, whose keys begin with /. Stop the program that writes them, and move them: ` +
      `\`deposito mv ${files} ${bucket}\`. ` +
      "That replaces objects of the same name, and makes them public where their new names are"
    );
  if (await hasVersions(options, grant, prefix))
    return (
      `the earlier versions in ${prefix}, whose keys begin with /. ` +
      // The first command leaves the delete markers, and the second one the versions of files that were moved out.
      `Delete them: \`deposito purge ${prefix} && deposito rm -rf --forever ${prefix}\``
    );
  for await (const upload of uploadsTo(options.replication.catalog, grant.clientId, prefix))
    if (uploadOutcomeOf(upload) === undefined)
      return (
        `an unfinished upload, whose key begins with /. Let it finish, or abort it: ` +
        `\`aws s3api list-multipart-uploads --bucket ${bucket.slice(0, -1)} --prefix /\` shows its id`
      );
  return undefined;
}

/** Adds as many slashes to `prefix` as a file has there, because a move takes away one number of them at a time. */
async function deepestPrefix(
  { replication, ticks }: FolderOptions,
  grant: Grant,
  start: string,
): Promise<string | undefined> {
  let deepest: string | undefined;
  for (let prefix = start; ; prefix += "/") {
    const request = { grant, prefix, delimiter: undefined, after: undefined, limit: 1 };
    if ((await list(replication.catalog, ticks, request)).records.length === 0) return deepest;
    deepest = prefix;
  }
}

async function hasVersions({ replication, ticks }: FolderOptions, grant: Grant, prefix: string): Promise<boolean> {
  const source = { catalog: replication.catalog, ticks };
  let after: S3VersionsCursor | undefined;
  do {
    const { items, next } = await listS3Versions(source, { grant, prefix, delimiter: undefined, limit: 1, after });
    if (items.length > 0) return true;
    after = next;
  } while (after !== undefined);
  return false;
}
