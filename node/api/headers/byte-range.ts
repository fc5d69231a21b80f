/** Parses the HTTP `Range` header for partial downloads. */

/** The bytes that a `Range` header selects from a file of known size. */
export type ParsedRange =
  | { readonly type: "whole" }
  | { readonly type: "part"; readonly start: number; readonly end: number }
  | { readonly type: "unsatisfiable" };

// The `range-parser` package is not used: it treats a suffix longer than the file as unsatisfiable (416), and does not
// distinguish a reversed range (5-2) from one beyond the end.
const singleRange = /^bytes[ \t]*=[ \t]*(?:(\d+)-(\d*)|-(\d+))[ \t]*$/i;

/**
 * Parses a `Range` header (RFC 9110 §14.2) for a file of `sizeBytes`; `end` is exclusive. Only a single byte range is
 * supported. Multiple ranges, other units and malformed ranges such as `5-2` select the whole file, as the RFC allows.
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
  // Players and caches request `bytes=0-` before they know the size, so that range must work for an empty file.
  if (sizeBytes === 0 && start === 0) return { type: "whole" };
  return start < sizeBytes ? { type: "part", start, end } : { type: "unsatisfiable" };
}
