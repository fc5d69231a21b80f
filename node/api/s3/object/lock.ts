/** S3 Object Lock: checks a request's retention and legal hold against its bucket. */

import type { IncomingHttpHeaders } from "node:http";
import type { FileName } from "../../../catalog/model/names.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import type { Retention } from "../../../catalog/model/types.ts";
import type { Rules } from "../../../catalog/tables/rules.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { parseLockHeaders } from "../../../s3-format/object/lock.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";

type ObjectRef = Pick<S3Exchange, "grant" | "bucket" | "key">;

/**
 * Validates any lock headers before an object is written.
 * @throws {S3Error} as `parseLockHeaders` and `requireObjectLock` do
 */
export function checkLockHeaders(options: S3Options, object: ObjectRef, headers: IncomingHttpHeaders): void {
  const lock = parseLockHeaders(headers);
  if (lock.retention !== undefined || lock.isHeld === true) requireObjectLock(options, object, lock.retention);
}

/**
 * @throws {S3Error} `InvalidRequest` if Object Lock is not enabled for the object; `InvalidArgument` if the retention
 * has already expired
 */
export function requireObjectLock(options: S3Options, object: ObjectRef, retention?: Retention): void {
  if (lockRules(options, object).hasLocks !== true)
    throw new S3Error("InvalidRequest", "Bucket is missing Object Lock Configuration");
  if (retention !== undefined && retention.until <= options.clock.wallMs())
    throw new S3Error("InvalidArgument", "The retain until date must be in the future!");
}

/** Returns the folder rules that apply to an object, or to the bucket if the key is empty. */
export function lockRules({ service }: S3Options, { grant, bucket, key }: ObjectRef): Rules {
  return service.rules.of({ clientId: grant.clientId, name: (prefixOf(bucket) + key) as FileName });
}

/** Whether the request asks to bypass governance-mode retention. The service checks whether its key may. */
export function bypassesGovernance({ request }: Pick<S3Exchange, "request">): true | undefined {
  const isRequested = String(request.headers["x-amz-bypass-governance-retention"]).toLowerCase() === "true";
  return isRequested ? true : undefined;
}
