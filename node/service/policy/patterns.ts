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

/** Nearly every pattern is a text or a prefix, and comparing those is far quicker than running the automaton. */
export class Patterns {
  readonly #texts: readonly string[];
  readonly #prefixes: readonly string[];
  readonly #others: PatternSet | undefined;

  /** `prefixes` are literal, whatever they contain. */
  constructor(patterns: readonly string[], prefixes: readonly string[] = []) {
    const kinds = Object.groupBy(patterns, (pattern) => {
      const rest = pattern.slice(literalStart(pattern).length);
      if (rest === "") return "texts";
      return /^\*+$/.test(rest) ? "prefixes" : "others";
    });
    this.#texts = kinds.texts ?? [];
    this.#prefixes = [...prefixes, ...(kinds.prefixes ?? []).map(literalStart)];
    this.#others = kinds.others && new PatternSet(kinds.others);
  }

  matches(text: string): boolean {
    for (const prefix of this.#prefixes) if (text.startsWith(prefix)) return true;
    return this.#texts.includes(text) || this.#others?.matches(text) === true;
  }

  coverage(prefix: string): Coverage {
    if (this.#prefixes.some((each) => prefix.startsWith(each))) return "all";
    const isInside = (each: string) => each.startsWith(prefix);
    const plain = this.#prefixes.some(isInside) || this.#texts.some(isInside) ? "some" : "none";
    return most(plain, this.#others?.coverage(prefix) ?? "none");
  }
}
