/** A strict JSON parser for bucket policies and POST policies, in which no field may be silently dropped. */

import { atSyntaxError, errorOffsetIn, writtenFields } from "../base/json.ts";

/**
 * Like `JSON.parse`, but rejects duplicate field names, of which `JSON.parse` keeps only the last, and `__proto__`,
 * which zod skips. Accepts a byte-order mark.
 * @throws the error that `makeError` returns
 */
export function parseStrictJson(
  given: string,
  makeError: (reason: string, offset: number | undefined) => Error,
): unknown {
  const text = withoutByteOrderMark(given);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw makeError(`it is not valid JSON${atSyntaxError(text)}`, errorOffsetIn(text));
  }
  for (const { name, offset, earlierOffset } of writtenFields(text)) {
    if (name === "__proto__") throw makeError(`it has an unknown field: ${name}`, offset);
    if (earlierOffset !== undefined) throw makeError(`it has the field ${name} twice`, offset);
  }
  return value;
}

/** Some editors put the mark before UTF-8, where nobody sees it. */
export function withoutByteOrderMark(text: string): string {
  return text.replace(/^\uFEFF/, "");
}
