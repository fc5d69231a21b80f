/** S3 Object Lock: parses and formats the headers for retention and legal hold. */

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { isTime } from "../../../client/wire.ts";
import type { FileAttributes, Retention, WallMs } from "../../catalog/model/types.ts";
import { S3Error } from "../errors.ts";

export type Lock = Pick<FileAttributes, "retention" | "isHeld">;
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
  const modeText = headers[modeHeader]?.toString();
  const untilText = headers[untilHeader]?.toString();
  const hold = headers[holdHeader]?.toString().toUpperCase();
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
