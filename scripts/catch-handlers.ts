/** Finds the error handlers in a source file, so that `coverage.ts` can report those that no test executes. */

/** An error handler: a `catch` block, the argument of `.catch()`, or the second argument of `.then()`. */
export interface CatchHandler {
  /** Starts at 1. */
  readonly line: number;
  /** The offset of a character in the handler, in UTF-16 units as V8 counts them. Type stripping preserves offsets. */
  readonly offset: number;
}

/** How often V8 executed the code from `startOffset` up to `endOffset`. */
export interface CountedRange {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly count: number;
}

/**
 * Returns every handler in a source file, which must be in this repository's format. Skips functions from other files
 * that are passed to `.catch()` by name: their lines are counted in their own file.
 */
export function catchHandlers(source: string): CatchHandler[] {
  const code = source.replace(/\/\*[^]*?\*\/|\/\/.*/g, (comment) => comment.replace(/[^\n]/g, " "));
  return [...code.matchAll(/\bcatch (?:\([^)]*\) )?\{|\.catch\(|(?<=,\s+)(?=\(\w+: unknown\) =>)/g)].flatMap(
    (found) => {
      const end = found.index + found[0].length;
      const offset = found[0].endsWith("{") ? end : handlerBodyOffset(code, end);
      return offset === undefined ? [] : [{ line: source.slice(0, found.index).split("\n").length, offset }];
    },
  );
}

/**
 * The offset of the body of the function passed as the argument at `at`; undefined if it is defined in another file.
 */
function handlerBodyOffset(code: string, at: number): number | undefined {
  const arrow = /^\s*(?:async )?\([^)]*\)(?:: [^=]+)? =>\s*\{?/.exec(code.slice(at));
  if (arrow !== null) return at + arrow[0].length;
  const name = /^\w+(?=\))/.exec(code.slice(at))?.[0];
  const named = new RegExp(`const ${name} = (?:async )?\\([^)]*\\)(?:: [^=]+)? =>\\s*\\{?`).exec(code);
  return named === null ? undefined : named.index + named[0].length;
}

/** How often the code at `offset` was executed. V8 nests its ranges, and the innermost range has the count. */
export function countAt(offset: number, ranges: readonly CountedRange[]): number {
  let innermost: CountedRange = { startOffset: 0, endOffset: Number.POSITIVE_INFINITY, count: 0 };
  for (const range of ranges) {
    if (range.startOffset > offset || range.endOffset <= offset) continue;
    if (range.endOffset - range.startOffset <= innermost.endOffset - innermost.startOffset) innermost = range;
  }
  return innermost.count;
}
