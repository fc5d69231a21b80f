/**
 * Decides which object the key of a request names. Call it after the signature is verified, which covers the key as it
 * was sent, and before access is decided, so that a policy judges the object that is reached.
 *
 * The prefixes and markers of listings of objects are not keys. They are literal in MinIO too, where `/` matches nothing.
 */

import { S3Error } from "../../../s3-format/errors.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { bucketSettingsOf } from "../operations/bucket/settings.ts";

/**
 * Drops the key's leading slashes if its bucket treats keys as MinIO does.
 * @throws {S3Error} `InvalidArgument` if nothing is left, because an empty key would address the bucket
 */
export function resolveKey(options: S3Options, target: Pick<S3Exchange, "grant" | "bucket" | "key">): string {
  const { key } = target;
  if (!key.startsWith("/") || bucketSettingsOf(options, target).hasMinioKeys !== true) return key;
  const rest = key.replace(/^\/+/, "");
  if (rest === "")
    throw new S3Error("InvalidArgument", "this bucket drops leading slashes, so a key needs another character");
  return rest;
}
