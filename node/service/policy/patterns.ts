/** Matches a name, or all names under a prefix, against patterns with `*` and `?`, in linear time. */

import { type Coverage, PatternSet } from "../../base/pattern-set.ts";

export function least(one: Coverage, other: Coverage): Coverage {
  return one === "all" || other === "none" ? other : one;
}

export function most(one: Coverage, other: Coverage): Coverage {
  return one === "none" || other === "all" ? other : one;
}

export function opposite(coverage: Coverage): Coverage {
  if (coverage === "some") return coverage;
  return coverage === "all" ? "none" : "all";
}

export function allOrNone(isTrue: boolean): Coverage {
  return isTrue ? "all" : "none";
}

/** The text before a pattern's first wildcard. */
export function literalStart(pattern: string): string {
  const at = pattern.search(/[*?]/);
  return at < 0 ? pattern : pattern.slice(0, at);
}

/** Whether comparing the two ends of a text is not enough: the pattern has a `?`, or stars in two places. */
function needsAutomaton(pattern: string): boolean {
  return /\?|\*[^*]+\*/.test(pattern);
}

/** The texts before a pattern's first wildcard and after its last. */
interface Ends {
  readonly start: string;
  readonly end: string;
}

function endsOf(pattern: string): Ends {
  return { start: literalStart(pattern), end: pattern.split(/[*?]/).at(-1) ?? "" };
}

/** Nearly every pattern is a text or has one star, and comparing those is far quicker than running the automaton. */
export class Patterns {
  readonly #texts: readonly string[];
  readonly #withOneStar: readonly Ends[];
  readonly #others: readonly Ends[];
  readonly #automaton: PatternSet | undefined;

  /** `prefixes` are literal, whatever they contain. */
  constructor(patterns: readonly string[], prefixes: readonly string[] = []) {
    const {
      texts = [],
      withOneStar = [],
      others,
    } = Object.groupBy(patterns, (pattern) => {
      if (needsAutomaton(pattern)) return "others";
      return pattern.includes("*") ? "withOneStar" : "texts";
    });
    this.#texts = texts;
    this.#withOneStar = [...prefixes.map((start) => ({ start, end: "" })), ...withOneStar.map(endsOf)];
    this.#others = others?.map(endsOf) ?? [];
    this.#automaton = others && new PatternSet(others);
  }

  matches(text: string): boolean {
    const fits = ({ start, end }: Ends) =>
      text.length >= start.length + end.length && text.startsWith(start) && text.endsWith(end);
    if (this.#withOneStar.some(fits) || this.#texts.includes(text)) return true;
    return this.#others.some(fits) && this.#automaton?.matches(text) === true;
  }

  coverage(prefix: string): Coverage {
    if (this.#withOneStar.some(({ start, end }) => end === "" && prefix.startsWith(start))) return "all";
    const overlaps = ({ start }: Ends) => start.startsWith(prefix) || prefix.startsWith(start);
    const plain =
      this.#withOneStar.some(overlaps) || this.#texts.some((text) => text.startsWith(prefix)) ? "some" : "none";
    return this.#automaton && this.#others.some(overlaps) ? most(plain, this.#automaton.coverage(prefix)) : plain;
  }
}
