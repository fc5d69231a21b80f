/** Reduces the headers and errors that a link's guest gets, so that they tell nothing of versions, rules, users or nodes. */

import type { OutgoingHttpHeader } from "node:http";
import type { ErrorCode } from "../base/errors.ts";
import { GuestRefusal } from "../service/request/link-deposits.ts";

/** The messages of these errors speak only of the request itself. */
const aboutRequest =
  /^(?:invalid-.*|(?:digest|size|checksum)-mismatch|file-not-found|file-too-large|range-not-satisfiable|unauthenticated|unsupported-media-type|upload-conflict|upload-timeout)$/;

const details: Readonly<Partial<Record<string, string>>> = {
  forbidden: "this link does not allow that: ask whoever sent it",
  "not-enough-space": "the link or the server has too little space left for this file: ask whoever sent the link",
  "precondition-failed": "a file has this name already, or is not as the request's conditions require",
  "upload-not-found": "this upload has ended: start a new upload",
} satisfies Partial<Record<ErrorCode, string>>;

/** What a guest is told in place of an error's message. The operator's list of failed requests keeps the message. */
export function guestDetail(code: string, message: string, error: unknown): string {
  if (error instanceof GuestRefusal || aboutRequest.test(code)) return message;
  return details[code] ?? "the server cannot do this now: try again later, or ask whoever sent the link";
}

/** The title for a guest, if the usual one can speak of nodes. Such a problem is the server's, not the request's. */
export function guestTitle(status: number): string | undefined {
  return [410, 423, 503].includes(status) ? "The server cannot do this now" : undefined;
}

const hiddenHeader = /^(?:deposito-replicas|x-amz-(?!request-id$).*|x-minio-.*)$/i;

/** Takes and returns alternating names and values. */
export function guestHeaders(headers: readonly (OutgoingHttpHeader | undefined)[]): OutgoingHttpHeader[] {
  return headers.flatMap((value, at) => {
    const name = String(headers[at - 1]);
    if (at % 2 === 0 || value === undefined || hiddenHeader.test(name)) return [];
    // The library tells a file from a proxy's page by this header.
    return [name, name.toLowerCase() === "deposito-version" ? 0 : value];
  });
}
