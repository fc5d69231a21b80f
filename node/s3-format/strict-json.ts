/** A strict JSON parser for bucket policies and POST policies, in which no field may be silently dropped. */

import { writtenFields } from "../base/json.ts";
import { partitionPoint } from "../base/partition-point.ts";

/**
 * Like `JSON.parse`, but rejects duplicate field names, of which `JSON.parse` keeps only the last, and `__proto__`,
 * which zod skips. Accepts a byte-order mark.
 * @throws the error that `makeError` returns
 */
export function parseStrictJson(given: string, makeError: (reason: string) => Error): unknown {
  const text = withoutByteOrderMark(given);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const offset = errorOffsetIn(text);
    if (offset === undefined) throw makeError("it is not valid JSON");
    const lines = text.slice(0, offset).split("\n");
    throw makeError(`it is not valid JSON at line ${lines.length}, column ${(lines.at(-1) ?? "").length + 1}`);
  }
  for (const { name, earlierOffset } of writtenFields(text)) {
    if (name === "__proto__") throw makeError(`it has an unknown field: ${name}`);
    if (earlierOffset !== undefined) throw makeError(`it has the field ${name} twice`);
  }
  return value;
}

/** Some editors put the mark before UTF-8, where nobody sees it. */
export function withoutByteOrderMark(text: string): string {
  return text.replace(/^\uFEFF/, "");
}

/** Beyond it, the search for an error would cost too many parses. Every policy is shorter. */
const maxSearchedLength = 32 * 1024;

/** V8 gives no position for an unexpected token. That token ends the shortest start of the text that has this error. */
function errorOffsetIn(text: string): number | undefined {
  const hasBadToken = (length: number) => syntaxErrorOf(text.slice(0, length)).endsWith("is not valid JSON");
  if (!hasBadToken(text.length)) return Number(/at position (\d+)/.exec(syntaxErrorOf(text))?.[1] ?? text.length);
  if (!hasBadToken(maxSearchedLength)) return undefined;
  const lengths = Array.from({ length: Math.min(text.length, maxSearchedLength) }, (_, at) => at + 1);
  return partitionPoint(lengths, (length) => !hasBadToken(length));
}

/** Empty for valid JSON. Never show it, because it quotes the text, which may hold a secret. */
function syntaxErrorOf(text: string): string {
  try {
    JSON.parse(text);
    return "";
  } catch (error) {
    return (error as SyntaxError).message;
  }
}
