/**
 * The ids that users choose for access keys, such as `minioadmin`. Inside the catalog such an id is a name that maps to
 * the key's generated id.
 */

import { type Brand, parseClientId, type Sha256 } from "../../base/ids.ts";

/** A chosen key id. It is case-sensitive, unique in the cluster, and never has the form of a generated id. */
export type KeyName = Brand<string, "KeyName">;

/**
 * Visible ASCII without the separators of the protocols: `:` ends the id in HTTP Basic and Signature Version 2, `/` and
 * `,` end it in Version 4. MinIO also reserves `=`.
 */
const keyNamePattern = /^(?!.*[:/,=])[!-~]{3,128}$/;

/** What `parseKeyName` accepts, for error messages. */
export const keyNameRule =
  "must have 3 to 128 ASCII characters without spaces or any of : / , = and must not be a UUID";

/** The id of a link to a folder, made from a random hash. A UUID would make the link's URL too long for one line. */
export function linkIdOf(hash: Sha256): string {
  return `link-${BigInt(`0x${hash}`).toString(36).slice(-10)}`;
}

export function isLinkId(text: string): boolean {
  return /^link-[a-z0-9]{10}$/.test(text);
}

/** Returns undefined if the text cannot be a chosen id. */
export function parseKeyName(text: string): KeyName | undefined {
  return keyNamePattern.test(text) && parseClientId(text.toLowerCase()) === undefined ? (text as KeyName) : undefined;
}
