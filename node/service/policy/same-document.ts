/**
 * Tells whether two user policies say the same. An imported policy has MinIO's spelling, and a set-up job sends the
 * original: MinIO reorders lists, turns a single value into a list, and drops fields that say nothing.
 */

/** A condition's values are the deepest part of a valid policy, at 6. */
const maxDepth = 8;

/** Both must be JSON, and one a valid policy. */
export function isSameDocument(one: string, other: string): boolean {
  return canonical(JSON.parse(one), 0) === canonical(JSON.parse(other), 0);
}

function canonical(json: unknown, depth: number): string {
  if (typeof json !== "object" || json === null) return JSON.stringify(json);
  if (depth > maxDepth) return "too deep";
  if (Array.isArray(json)) {
    const items = [...new Set(json.map((item) => canonical(item, depth + 1)))].sort();
    return items.length === 1 ? items.join() : `[${items.join()}]`;
  }
  const fields = Object.entries(json).map(([name, value]) => `${JSON.stringify(name)}:${canonical(value, depth + 1)}`);
  return `{${fields
    .filter((field) => !emptyFields.has(field))
    .sort()
    .join()}}`;
}

const emptyFields: ReadonlySet<string> = new Set([
  '"Sid":""',
  '"Id":""',
  '"ID":""',
  '"Condition":{}',
  '"Principal":"*"',
  '"Principal":{"AWS":"*"}',
]);
