/**
 * The ids that users choose for access keys, such as `minioadmin`. Inside the catalog such an id is a name that maps to
 * the key's generated id.
 */

import { type Brand, parseClientId } from "../../base/ids.ts";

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

/** Returns undefined if the text cannot be a chosen id. */
export function parseKeyName(text: string): KeyName | undefined {
  return keyNamePattern.test(text) && parseClientId(text.toLowerCase()) === undefined ? (text as KeyName) : undefined;
}
