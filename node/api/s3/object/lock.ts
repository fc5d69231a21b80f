/** S3 Object Lock: parses, validates and formats the headers for retention and legal hold. */

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { isTime } from "../../../../client/wire.ts";
import type { FileName } from "../../../catalog/model/names.ts";
import type { FileAttributes, Retention, WallMs } from "../../../catalog/model/types.ts";
import type { Rules } from "../../../catalog/tables/rules.ts";
import { prefixOf } from "../../../service/folders/object-names.ts";
import { S3Error } from "../errors.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";

export type Lock = Pick<FileAttributes, "retention" | "isHeld">;
type ObjectRef = Pick<S3Exchange, "grant" | "bucket" | "key">;

const modeHeader = "x-amz-object-lock-mode";
const untilHeader = "x-amz-object-lock-retain-until-date";
const holdHeader = "x-amz-object-lock-legal-hold";
const modes = { GOVERNANCE: "governance", COMPLIANCE: "compliance" } as const;

export const eventHoldAdvice = "set a legal hold, then set a retention before you release the hold";

/** Returns undefined unless `text` is `GOVERNANCE` or `COMPLIANCE`. */
export function parseLockMode(text: string | undefined): Retention["mode"] | undefined {
  return text !== undefined && Object.hasOwn(modes, text) ? modes[text as keyof typeof modes] : undefined;
}

/** Parses an ISO 8601 time that includes a time zone. */
export function parseIsoTime(text = ""): WallMs | undefined {
  const hasZone = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:?\d\d)$/.test(text);
  return hasZone && isTime(text) ? Date.parse(text) : undefined;
}

/** Parses the lock headers of a new object. @throws {S3Error} `InvalidArgument` */
export function parseLockHeaders(headers: IncomingHttpHeaders): Lock {
  const text = (field: string) => (headers[field] === undefined ? undefined : String(headers[field]));
  const [modeText, untilText, hold] = [text(modeHeader), text(untilHeader), text(holdHeader)?.toUpperCase()];
  if (hold !== undefined && hold !== "ON" && hold !== "OFF")
    throw new S3Error("InvalidArgument", "Legal Hold must be either of 'ON' or 'OFF'");
  const held = hold === "ON" ? { isHeld: true } : {};
  if (modeText === undefined && untilText === undefined) return held;
  if (modeText === undefined || untilText === undefined)
    throw new S3Error("InvalidArgument", `${untilHeader} and ${modeHeader} must both be supplied`);
  const [mode, until] = [parseLockMode(modeText.toUpperCase()), parseIsoTime(untilText)];
  if (mode === undefined) throw new S3Error("InvalidArgument", `${modeHeader} must be GOVERNANCE or COMPLIANCE`);
  if (until === undefined) throw new S3Error("InvalidArgument", `${untilHeader} must be provided in ISO 8601 format`);
  return { ...held, retention: { mode, until } };
}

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

/** Returns the response headers that report an object's lock. */
export function lockHeaders({ retention, isHeld }: Lock): OutgoingHttpHeaders {
  return {
    ...(retention && {
      [modeHeader]: retention.mode.toUpperCase(),
      [untilHeader]: new Date(retention.until).toISOString(),
    }),
    ...(isHeld === true && { [holdHeader]: "ON" }),
  };
}
