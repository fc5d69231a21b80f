/** In valid JSON: a string, with the colon behind it if it is a name, or a brace. */
const token = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g;

/**
 * `JSON.parse` for policies, of which no field may get lost: of a repeated name it keeps only the last value, and zod skips `__proto__`.
 * @throws what `makeError` makes of the reason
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
