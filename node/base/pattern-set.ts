/**
 * Matches a text against many wildcard patterns at once. In a pattern, `*` stands for any characters, including `/` and
 * none, and `?` for exactly one.
 *
 * The patterns form one automaton with a bit for each position (the Shift-And algorithm), so nothing backtracks: a
 * character of the text costs one step for each 32 characters of the patterns, whatever they contain.
 */

/** Which of the texts that start with a prefix match. */
export type Coverage = "all" | "some" | "none";

export class PatternSet {
  /** The steps that all sets have taken, by which synchronous work can limit itself. */
  static steps = 0;
  /** The characters of all patterns, each pattern followed by undefined. Bit i of a state means that token i is next. */
  readonly #tokens: readonly (string | undefined)[];
  readonly #starts: Int32Array;
  readonly #stars: Int32Array;
  readonly #questionMarks: Int32Array;
  readonly #ends: Int32Array;
  /** The stars that end a pattern. */
  readonly #openEnds: Int32Array;
  /** For each literal code point, pairs of a word that contains it and its bits there. Sparse, as there may be thousands. */
  readonly #literals = new Map<number, number[]>();
  /** A request asks several questions about each name. */
  #last: { readonly text: string; readonly state: Int32Array } | undefined;

  constructor(patterns: readonly string[]) {
    const tokens = patterns.flatMap((pattern) => [...Array.from(pattern.replaceAll(/\*+/g, "*")), undefined]);
    const bitsWhere = (isSet: (token: string | undefined, at: number) => boolean) => {
      const words = new Int32Array(Math.ceil(tokens.length / 32));
      for (const [at, token] of tokens.entries())
        if (isSet(token, at)) words[at >> 5] = word(words, at >> 5) | (1 << at);
      return words;
    };
    const isStart = (at: number) => tokens[at - 1] === undefined;
    this.#tokens = tokens;
    this.#starts = bitsWhere((_, at) => isStart(at) || (tokens[at - 1] === "*" && isStart(at - 1)));
    this.#stars = bitsWhere((token) => token === "*");
    this.#questionMarks = bitsWhere((token) => token === "?");
    this.#ends = bitsWhere((token) => token === undefined);
    this.#openEnds = bitsWhere((token, at) => token === "*" && tokens[at + 1] === undefined);
    for (const [at, token] of tokens.entries()) {
      if (token === undefined || token === "*" || token === "?") continue;
      const code = token.codePointAt(0) as number;
      const pairs = this.#literals.get(code) ?? [];
      if (pairs.at(-2) === at >> 5) pairs.push((pairs.pop() as number) | (1 << at));
      else pairs.push(at >> 5, 1 << at);
      this.#literals.set(code, pairs);
    }
  }

  /** Whether any pattern matches the whole text. */
  matches(text: string): boolean {
    return intersects(this.#stateAfter(text), this.#ends);
  }

  coverage(prefix: string): Coverage {
    const state = this.#stateAfter(prefix);
    if (intersects(state, this.#openEnds)) return "all";
    return intersects(state, state) ? "some" : "none";
  }

  /** Patterns that match a text exactly if `pattern` matches `prefix` followed by that text. */
  static remainders(pattern: string, prefix: string): readonly string[] {
    const set = new PatternSet([pattern]);
    const state = set.#stateAfter(prefix);
    const live = [...set.#tokens.keys()].filter((at) => (word(state, at >> 5) & (1 << at)) !== 0);
    // A star can absorb whatever an earlier position would match first, and includes the position behind it.
    const star = live.findLast((at) => set.#tokens[at] === "*");
    const needed = star === undefined ? live : live.filter((at) => at === star || at > star + 1);
    return needed.map((at) => set.#tokens.slice(at).join(""));
  }

  #stateAfter(text: string): Int32Array {
    if (this.#last?.text === text) return this.#last.state;
    const state = this.#starts.slice();
    PatternSet.steps += text.length * state.length;
    for (let offset = 0; offset < text.length;) {
      const code = text.codePointAt(offset) as number;
      offset += code > 0xff_ff ? 2 : 1;
      const pairs = this.#literals.get(code);
      let pair = 0;
      let carry = 0;
      for (let at = 0; at < state.length; at += 1) {
        let accepting = word(this.#questionMarks, at);
        if (pairs !== undefined && pair < pairs.length && pairs[pair] === at) {
          accepting |= pairs[pair + 1] as number;
          pair += 2;
        }
        const stars = word(this.#stars, at);
        const moved = word(state, at) & accepting;
        const reached = (moved << 1) | carry | (word(state, at) & stars);
        const skipped = reached & stars; // a star may match nothing
        state[at] = reached | (skipped << 1);
        carry = (moved | skipped) >>> 31;
      }
    }
    this.#last = { text, state };
    return state;
  }
}

function word(words: Int32Array, at: number): number {
  return words[at] ?? 0;
}

function intersects(one: Int32Array, other: Int32Array): boolean {
  return one.some((bits, at) => (bits & word(other, at)) !== 0);
}
