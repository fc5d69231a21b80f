/**
 * Headers for files that a browser opens directly: the Content-Security-Policy that sandboxes uploaded content, and an
 * ETag that includes the content type. Also tells browsers from other programs.
 */

import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { FileRecord } from "../../catalog/model/types.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";

/** An uploaded page must not run with the privileges of this origin. */
const documentPolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; media-src data:";
const linkPolicy =
  "sandbox allow-downloads allow-forms allow-modals allow-popups allow-popups-to-escape-sandbox allow-scripts";
/**
 * For the browser's built-in media player, which must request the same URL again. A sandbox would forbid that. Scripts
 * are still blocked.
 */
const playerPolicy =
  "default-src 'none'; media-src 'self'; style-src 'unsafe-inline'; form-action 'none'; base-uri 'none'";
/** Matches only content type parameters that cannot smuggle in a second type. */
const parameters = '(?: *; *[\\w-]+=(?:[\\w.-]+|"[\\w., -]*"))*$';
/** Audio and video content types. */
const playableTypes = new RegExp(`^(?:audio|video)/[\\w.-]+${parameters}`, "i");

export function securityPolicyOf({ contentType }: Pick<FileRecord, "contentType">): string {
  return playableTypes.test(contentType) ? playerPolicy : documentPolicy;
}

/** Content types that run no scripts, and whose viewers a sandbox would break. */
const inertTypes = new RegExp(`^(?:(?:audio|video)/[\\w.-]+|image/(?!svg)[\\w.-]+|application/pdf)${parameters}`, "i");

/**
 * The Content-Security-Policy of a file opened through a link. Scripts may run, but in an opaque origin from which they
 * cannot reach other files. A guest's URL runs none, because it is only for previews.
 */
export function linkSecurityPolicyOf(contentType: string, isGuest = false): string | undefined {
  if (inertTypes.test(contentType)) return undefined;
  return isGuest ? documentPolicy : linkPolicy;
}

/** Whether a browser will display or play the response. False for `fetch` and for other programs. */
export function isBrowserDisplay(headers: IncomingHttpHeaders): boolean {
  const destination = headers["sec-fetch-dest"];
  if (destination !== undefined) return destination !== "empty";
  // Browsers send no `Sec-Fetch-Dest` over plain HTTP. Libraries that accept HTML and images do not claim to be
  // Mozilla.
  const { "user-agent": userAgent = "", accept = "" } = headers;
  return userAgent.startsWith("Mozilla/") && /\btext\/html\b|\bimage\//.test(accept);
}

/** Whether a person is opening the URL as a page. False for a page's images and scripts, and for S3 programs. */
export function isPageRequest({ method, headers }: Pick<IncomingMessage, "method" | "headers">): boolean {
  const isPlainRead = method === "GET" && headers.authorization === undefined;
  return isPlainRead && /\btext\/html\b/.test(headers.accept ?? "") && isBrowserDisplay(headers);
}

/**
 * The ETag of a file that a browser displays. It includes the content type, because a browser keeps its cached type
 * after a 304 and would otherwise never see a corrected one (RFC 9110 §8.8.1).
 */
export function displayTagOf(
  keys: ClusterKeys,
  { blob, contentType }: Pick<FileRecord, "blob" | "contentType">,
): string {
  return `"${shownSha256(keys, blob)};${encodeURIComponent(contentType)}"`;
}

/** Removes the content type from a display ETag, leaving the tag that preconditions are compared with. */
export function stripContentType(tag: string): string {
  return tag.replace(/^("[0-9a-f]{64});[^"]*"$/, '$1"');
}
