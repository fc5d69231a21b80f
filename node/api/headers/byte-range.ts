/** What a `Range` field asks of a file of known size. */
export type ParsedRange =
  | { readonly type: "whole" }
  | { readonly type: "part"; readonly start: number; readonly end: number }
  | { readonly type: "unsatisfiable" };

// `range-parser` answers 416 to a suffix longer than the file, and tells 5-2 and beyond-the-end alike.
const singleRange = /^bytes[ \t]*=[ \t]*(?:(\d+)-(\d*)|-(\d+))[ \t]*$/i;

/**
 * Reads a `Range` field (RFC 9110 §14.2) for a file of `sizeBytes`; `end` is exclusive. One range is served. Several,
 * other units and malformed ones, `5-2` too, are ignored as the RFC allows: the whole file is the answer.
 */
export function parseRange(value: string | undefined, sizeBytes: number): ParsedRange {
  const [, first, last, suffix] = singleRange.exec(value ?? "") ?? [];
  if (suffix !== undefined) return partOf(sizeBytes, Math.max(0, sizeBytes - Number(suffix)), sizeBytes);
  if (first === undefined) return { type: "whole" };
  const start = Number(first);
  const end = last === undefined || last === "" ? sizeBytes : Math.min(Number(last) + 1, sizeBytes);
  if (last !== "" && Number(last) < start) return { type: "whole" };
  return partOf(sizeBytes, start, end);
}

function partOf(sizeBytes: number, start: number, end: number): ParsedRange {
  // Players and caches ask for `bytes=0-` before they know the size: that is all of an empty file.
  if (sizeBytes === 0 && start === 0) return { type: "whole" };
  return start < sizeBytes ? { type: "part", start, end } : { type: "unsatisfiable" };
}
