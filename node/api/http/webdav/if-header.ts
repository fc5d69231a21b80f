/** Parses WebDAV's `If` header (RFC 4918 §10.4), which carries lock tokens and conditions. */

import { DepositoError } from "../../../base/errors.ts";

export type Condition = { readonly isNegated: boolean } & ({ readonly token: string } | { readonly etag: string });

/** The header holds if all conditions of any one list do. */
export interface ConditionList {
  /** The resource that the conditions are about; undefined for the request's own. */
  readonly url: string | undefined;
  readonly conditions: readonly Condition[];
}

const word = /\s*(?:(?<mark>[()]|not)|<(?<url>[^<>]*)>|\[\s*(?:W\/)?(?<etag>"[^"]*")\s*\])\s*/giy;

/**
 * Returns the header's lists of conditions. For example, `</dav/a> (<token> ["etag"]) (Not <DAV:no-lock>)` has two
 * lists, both about `/dav/a`.
 * @throws {DepositoError} `invalid-header`
 */
export function parseIf(text: string): readonly ConditionList[] {
  const lists: ConditionList[] = [];
  let tag: string | undefined;
  let conditions: Condition[] | undefined;
  let isNegated = false;
  let [length, last] = [0, ""];
  for (const { 0: whole, groups: { mark, url, etag } = {} } of text.matchAll(word)) {
    length += whole.length;
    last = mark ?? "";
    if (conditions === undefined) {
      if (url !== undefined) tag = url;
      else if (mark === "(") conditions = [];
      else throw malformed();
    } else if (mark === undefined) {
      conditions.push(url === undefined ? { isNegated, etag: etag as string } : { isNegated, token: url });
      isNegated = false;
    } else if (isNegated || mark === "(" || (mark === ")" && conditions.length === 0)) throw malformed();
    else if (mark !== ")") isNegated = true;
    else {
      lists.push({ url: tag, conditions });
      conditions = undefined;
    }
  }
  if (length !== text.length || last !== ")") throw malformed();
  return lists;
}

function malformed(): DepositoError {
  return new DepositoError("invalid-header", 'If must have lists of conditions, such as (<lock token> ["entity tag"])');
}
