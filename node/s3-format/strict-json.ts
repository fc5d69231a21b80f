/** A strict JSON parser for bucket policies and POST policies, in which no field may be silently dropped. */

/** In valid JSON, matches a brace or a string. If the string is a field name, also captures its colon. */
const token = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g;

/**
 * Like `JSON.parse`, but rejects duplicate field names, of which `JSON.parse` keeps only the last, and `__proto__`,
 * which zod skips.
 * @throws the error that `makeError` returns
 */
export function parseStrictJson(text: string, makeError: (reason: string) => Error): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw makeError("it is not valid JSON");
  }
  const objects: Set<string>[] = [];
  for (const [match, quoted = "", colon] of text.matchAll(token)) {
    if (match === "{") objects.push(new Set());
    else if (match === "}") objects.pop();
    else if (colon !== undefined) {
      const name = JSON.parse(quoted) as string;
      if (name === "__proto__") throw makeError(`it has an unknown field: ${name}`);
      if (objects.at(-1)?.has(name) === true) throw makeError(`it has the field ${name} twice`);
      objects.at(-1)?.add(name);
    }
  }
  return value;
}
