/** What runs when something failed: the block of a `catch`, or the function handed to `.catch()`, or to `.then()` as the second. */
export interface CatchHandler {
  /** From 1. */
  readonly line: number;
  /** Of a character inside it, in UTF-16 units, as V8 counts: types are stripped to blanks, so places stay. */
  readonly offset: number;
}

/** How often V8 counted the characters from `startOffset` up to `endOffset`. */
export interface CountedRange {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly count: number;
}

/**
 * Every handler of a source file, in the one format of this repository. Left out is a function from elsewhere that is
 * handed to `.catch()` by its name: its lines are counted where they stand.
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

/** Where the body begins of the function that is the argument at `at`; undefined if that is not in this file. */
function handlerBodyOffset(code: string, at: number): number | undefined {
  const arrow = /^\s*(?:async )?\([^)]*\)(?:: [^=]+)? =>\s*\{?/.exec(code.slice(at));
  if (arrow !== null) return at + arrow[0].length;
  const name = /^\w+(?=\))/.exec(code.slice(at))?.[0];
  const named = new RegExp(`const ${name} = (?:async )?\\([^)]*\\)(?:: [^=]+)? =>\\s*\\{?`).exec(code);
  return named === null ? undefined : named.index + named[0].length;
}

/** How often the character at `offset` was reached: V8 nests its ranges, and the innermost one tells. */
export function countAt(offset: number, ranges: readonly CountedRange[]): number {
  let innermost: CountedRange = { startOffset: 0, endOffset: Number.POSITIVE_INFINITY, count: 0 };
  for (const range of ranges) {
    if (range.startOffset > offset || range.endOffset <= offset) continue;
    if (range.endOffset - range.startOffset <= innermost.endOffset - innermost.startOffset) innermost = range;
  }
  return innermost.count;
}
