import type { IncomingHttpHeaders } from "node:http";
import type { FileRecord } from "../../catalog/model/types.ts";

// What browsers make of a file that is opened at its own address.

/** A deposited page must not act in this origin. */
const documentPolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; media-src data:";
const linkPolicy =
  "sandbox allow-downloads allow-forms allow-modals allow-popups allow-popups-to-escape-sandbox allow-scripts";
/** For the browser's own player, which must request the same address again; a sandbox would forbid that. No script can run. */
const playerPolicy =
  "default-src 'none'; media-src 'self'; style-src 'unsafe-inline'; form-action 'none'; base-uri 'none'";
/** Parameters that cannot smuggle in another type. */
const parameters = '(?: *; *[\\w-]+=(?:[\\w.-]+|"[\\w., -]*"))*$';
/** Content types of sound and film. */
const playableTypes = new RegExp(`^(?:audio|video)/[\\w.-]+${parameters}`, "i");

/** The Content-Security-Policy of a file. */
export function securityPolicyOf({ contentType }: Pick<FileRecord, "contentType">): string {
  return playableTypes.test(contentType) ? playerPolicy : documentPolicy;
}

/** Content types that run no scripts, and whose viewers a sandbox would break. */
const inertTypes = new RegExp(`^(?:(?:audio|video)/[\\w.-]+|image/(?!svg)[\\w.-]+|application/pdf)${parameters}`, "i");

/**
 * The same for whoever follows a link to a file, for whom a page with scripts works: in an origin of its own, where it
 * reaches no other file.
 */
export function linkSecurityPolicyOf(contentType: string): string | undefined {
  return inertTypes.test(contentType) ? undefined : linkPolicy;
}

/** Whether a browser will show or play the answer; false for `fetch` and for other programs. */
export function isBrowserDisplay(headers: IncomingHttpHeaders): boolean {
  const destination = headers["sec-fetch-dest"];
  if (destination !== undefined) return destination !== "empty";
  // Over plain HTTP browsers send no `Sec-Fetch-Dest`. Libraries that accept pages and pictures do not claim to be Mozilla.
  const { "user-agent": userAgent = "", accept = "" } = headers;
  return userAgent.startsWith("Mozilla/") && /\btext\/html\b|\bimage\//.test(accept);
}

/**
 * The entity tag of a file as it is shown. A browser keeps the cached content type after a 304, so the type is part of the tag:
 * then a corrected type reaches it (RFC 9110 §8.8.1).
 */
export function displayTagOf({ blob, contentType }: Pick<FileRecord, "blob" | "contentType">): string {
  return `"${blob.sha256};${encodeURIComponent(contentType)}"`;
}

/** The tag of the bytes alone, which preconditions are compared with. */
export function stripContentType(tag: string): string {
  return tag.replace(/^("[0-9a-f]{64});[^"]*"$/, '$1"');
}
