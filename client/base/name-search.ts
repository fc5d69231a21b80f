/** Decides which names a search finds, for the node's listing and for the console's trash. */

/**
 * Returns a test of whether a name matches all `texts`, ignoring case and accents. For the name `trips/rome/a.jpg`:
 *
 * - A text matches if the name contains it, as `rom` does.
 * - A text with `*` also matches as a pattern for one whole segment of the name, as `*.jpg` and `r*e` do.
 * - A text with `*` and `/` is a pattern for the end of the name instead, such as `rome/*.jpg`.
 *
 * Nothing backtracks: each text costs one pass over the name.
 */
export function nameMatcher(texts: readonly string[]): (name: string) => boolean {
  const tests = texts.map(normalize).map(textMatcher);
  return (name) => {
    const normalized = normalize(name);
    return tests.every((matches) => matches(normalized));
  };
}

/**
 * Returns a test of whether the name of one file or folder, without a `/`, matches any of `texts`. Returns undefined if
 * every text has a `/`, because no such name can match then.
 */
export function segmentMatcher(texts: readonly string[]): ((segment: string) => boolean) | undefined {
  const tests = texts.filter((text) => !text.includes("/")).map((text) => textMatcher(normalize(text)));
  if (tests.length === 0) return undefined;
  return (segment) => {
    const normalized = normalize(segment);
    return tests.some((matches) => matches(normalized));
  };
}

/**
 * Returns a test of whether a file under `prefix` matches the pattern as a whole, ignoring case and accents. The
 * pattern is compared with the file's name without its folders. A pattern that has a `/` is compared with the whole
 * path after `prefix` instead.
 */
export function fileNameMatcher(pattern: string, prefix: string): (name: string) => boolean {
  const wanted = normalize(pattern);
  const matches = wanted.includes("*") ? patternMatcher(wanted) : (name: string) => name === wanted;
  const isPath = wanted.includes("/");
  return (name) => matches(normalize(name.slice(isPath ? prefix.length : name.lastIndexOf("/") + 1)));
}

function textMatcher(text: string): (name: string) => boolean {
  if (!text.includes("*")) return (name) => name.includes(text);
  const isPath = text.includes("/");
  const matches = patternMatcher(isPath ? `*${text}` : text);
  return (name) => name.includes(text) || (isPath ? matches(name) : name.split("/").some(matches));
}

function patternMatcher(pattern: string): (name: string) => boolean {
  const [start = "", ...parts] = pattern.split(/\*+/);
  const end = parts.pop() ?? "";
  return (name) => {
    if (!name.startsWith(start) || !name.endsWith(end)) return false;
    let from = start.length;
    // The first occurrence of each part leaves the most room for the others.
    for (const part of parts) {
      const at = name.indexOf(part, from);
      if (at === -1) return false;
      from = at + part.length;
    }
    return from <= name.length - end.length;
  };
}

const isAscii = /^[\0-\x7f]*$/;
const accents = /[\u0300-\u036f]/g;

/** Unicode has a composed and a decomposed form for accented letters. Removing accents makes both forms equal. */
function normalize(text: string): string {
  return (isAscii.test(text) ? text : text.normalize("NFD").replaceAll(accents, "")).toLowerCase();
}
