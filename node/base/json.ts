/** JSON from a disk or the network, where a syntax error is handled like any other unexpected value. */

/** Returns undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
