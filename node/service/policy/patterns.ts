/** Matches a name, or all names under a prefix, against patterns with `*` and `?`, without backtracking. */

import { type Coverage, PatternSet } from "../../base/pattern-set.ts";
import { enclosingIn, firstFrom, outermost } from "../../catalog/model/sorted-prefixes.ts";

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

/** A shorter pattern takes at most one word of the automaton, which costs less than a search in an unlucky text. */
const minSearchedLength = 32;

function needsAutomaton(pattern: string): boolean {
  // A search for a lone surrogate could find half of a character.
  const isSearchable = pattern.length >= minSearchedLength && pattern.isWellFormed();
  return pattern.includes("?") || (!isSearchable && /\*[^*]+\*/.test(pattern));
}

/** The texts before, between and after a pattern's wildcards. */
interface Pieces {
  readonly start: string;
  readonly middle: readonly string[];
  readonly end: string;
}

function piecesOf(pattern: string): Pieces {
  const [start = "", ...rest] = pattern.split(/[*?]+/);
  return { start, middle: rest.slice(0, -1), end: rest.at(-1) ?? "" };
}

/** The first occurrence of a piece leaves the most room for the others, so no later one needs to be tried. */
function hasPieces(text: string, { start, middle, end }: Pieces): boolean {
  if (!text.startsWith(start) || !text.endsWith(end)) return false;
  let offset = start.length;
  for (const piece of middle) {
    const at = text.indexOf(piece, offset);
    if (at < 0) return false;
    offset = at + piece.length;
  }
  return offset + end.length <= text.length;
}

function kindOf(pattern: string): "texts" | "folders" | "withStars" | "others" {
  if (needsAutomaton(pattern)) return "others";
  if (!pattern.includes("*")) return "texts";
  return /\*[^*]/.test(pattern) ? "withStars" : "folders";
}

const noTexts: readonly string[] = [];
const noPieces: readonly Pieces[] = [];

/**
 * Finds plain texts and prefixes by binary search. Avoids the automaton where it can, because its cost grows with the
 * patterns, and variables can make those long.
 */
export class Patterns {
  readonly #texts: readonly string[];
  readonly #prefixes: readonly string[];
  readonly #withStars: readonly Pieces[];
  readonly #others: readonly Pieces[];
  readonly #automaton: PatternSet | undefined;
  /** A request asks several questions about each name. */
  #last: { readonly text: string; readonly isMatch: boolean } | undefined;

  /** `prefixes` are literal, whatever they contain. */
  constructor(patterns: readonly string[], prefixes: readonly string[] = []) {
    const { texts, folders = [], withStars, others } = Object.groupBy(patterns, kindOf);
    this.#texts = texts?.toSorted() ?? noTexts;
    this.#prefixes = outermost([...prefixes, ...folders.map(literalStart)].sort()).slice();
    this.#withStars = withStars?.map(piecesOf) ?? noPieces;
    this.#others = others?.map((pattern) => ({ ...piecesOf(pattern), middle: [] })) ?? noPieces;
    this.#automaton = others && new PatternSet(others);
  }

  matches(text: string): boolean {
    if (enclosingIn(this.#prefixes, text) !== undefined || firstFrom(this.#texts, text) === text) return true;
    if (this.#withStars.length + this.#others.length === 0) return false;
    if (this.#last?.text !== text) this.#last = { text, isMatch: this.#matchesWildcards(text) };
    return this.#last.isMatch;
  }

  #matchesWildcards(text: string): boolean {
    const fits = (pieces: Pieces) => hasPieces(text, pieces);
    return this.#withStars.some(fits) || (this.#others.some(fits) && this.#automaton?.matches(text) === true);
  }

  coverage(prefix: string): Coverage {
    if (enclosingIn(this.#prefixes, prefix) !== undefined) return "all";
    if (this.#withStars.some((pieces) => pieces.end === "" && hasPieces(prefix, pieces))) return "all";
    const overlaps = ({ start }: Pieces) => start.startsWith(prefix) || prefix.startsWith(start);
    const hasUnder = (sorted: readonly string[]) => firstFrom(sorted, prefix)?.startsWith(prefix) === true;
    const plain = hasUnder(this.#prefixes) || hasUnder(this.#texts) || this.#withStars.some(overlaps) ? "some" : "none";
    return this.#automaton && this.#others.some(overlaps) ? most(plain, this.#automaton.coverage(prefix)) : plain;
  }
}
