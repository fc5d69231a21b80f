/** Reads JSON from a disk or the network, which may have syntax errors and repeated fields. */

/** Returns undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** In valid JSON, matches a brace or a string. If the string is a field name, also captures its colon. */
const token = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g;

interface WrittenField {
  readonly name: string;
  readonly offset: number;
  /** Where the same object last had this name. `JSON.parse` drops that field. */
  readonly earlierOffset: number | undefined;
}

/** Lists the fields of valid JSON at every depth, in the order of the text. */
export function* writtenFields(text: string): Generator<WrittenField> {
  const objects: Map<string, number>[] = [];
  for (const found of text.matchAll(token)) {
    const [match, quoted = "", colon] = found;
    if (match === "{") objects.push(new Map());
    else if (match === "}") objects.pop();
    else if (colon !== undefined) {
      const name = JSON.parse(quoted) as string;
      yield { name, offset: found.index, earlierOffset: objects.at(-1)?.get(name) };
      objects.at(-1)?.set(name, found.index);
    }
  }
}
