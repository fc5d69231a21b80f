/** Reads JSON from a disk or the network, which may have syntax errors and repeated fields. */

import { partitionPoint } from "./partition-point.ts";

/** Returns undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns no fields for a value that is not an object. For code that must start without loading zod. */
export function fieldsOf(json: unknown): Readonly<Record<string, unknown>> {
  return isJsonObject(json) ? json : {};
}

export function isJsonObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}

const [quoteByte, colonByte, backslashByte] = [0x22, 0x3a, 0x5c];

/** Counts the fields at every depth without parsing. Unlike `writtenFields`, it takes linear time on invalid JSON too. */
export function countFields(json: Uint8Array): number {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    if (json[at] === backslashByte) at++;
    else if (json[at] === quoteByte) isInString = !isInString;
    else if (json[at] === colonByte && !isInString) count++;
  }
  return count;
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

/** The end of a message about invalid JSON, such as ` at line 2, column 7`. Empty if the place is not found. */
export function atSyntaxError(text: string): string {
  const offset = errorOffsetIn(text);
  if (offset === undefined) return "";
  const { line, column } = positionOf(text, offset);
  return ` at line ${line}, column ${column}`;
}

/** Both count from 1. */
export function positionOf(text: string, offset: number): { readonly line: number; readonly column: number } {
  const lines = text.slice(0, offset).split("\n");
  return { line: lines.length, column: (lines.at(-1) ?? "").length + 1 };
}

/**
 * Finds a field name or a string in valid JSON. `child` limits the search to one of the objects directly inside the
 * outermost one, counting from 1. Without a match, returns the start of the object that was searched.
 */
export function offsetIn(text: string, child: number | undefined, word: string | undefined): number {
  let [depth, count, start] = [0, 0, 0];
  for (const { 0: match, 1: quoted, index } of text.matchAll(token)) {
    if (match === "{" && ++depth === 2 && ++count === child) start = index;
    if (match === "}") depth--;
    const isInside = child === undefined ? depth === 1 : depth > 1 && count === child;
    if (isInside && quoted !== undefined && JSON.parse(quoted) === word) return index;
  }
  return start;
}

/** Whether this message of `JSON.parse` is about an unexpected token. It then quotes the text, which may hold a secret. */
export function isBadTokenMessage(message: string): boolean {
  return message.endsWith("is not valid JSON");
}

/** Beyond it, the search for an error would cost too many parses. Every policy is shorter. */
const maxSearchedLength = 32 * 1024;

/** V8 gives no position for an unexpected token. That token ends the shortest start of the text that has this error. */
export function errorOffsetIn(text: string): number | undefined {
  const hasBadToken = (length: number) => isBadTokenMessage(syntaxErrorOf(text.slice(0, length)));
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
