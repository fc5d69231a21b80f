/** Lists the fields of a request, and substitutes bad values for chosen fields while the request is written. */

import { badCounts, badTexts, unique, type Values } from "./bad-values.ts";

/** The label of a bad value for each field that is changed. */
export type Changes = Readonly<Record<string, string>>;

/** A field that the valid request omits, with a valid value for it. */
export class Optional<T> {
  readonly value: T;

  constructor(value: T) {
    this.value = value;
  }
}

export function optional<T>(value: T): Optional<T> {
  return new Optional(value);
}

/**
 * Every part of a request passes through this class while the request is written. One description therefore yields the
 * valid request, the list of its fields, and each request with a bad value, which is signed and framed like the valid
 * one. A nested field is named `parent.child`.
 */
export class Fields {
  /** The labels of the bad values of each field; filled only by `Fields.listing()`. */
  readonly found = new Map<string, string[]>();
  readonly #changes: Changes;
  #isListing = false;

  constructor(changes: Changes = {}) {
    this.#changes = changes;
  }

  /** Returns an instance that writes all fields, including optional ones, and records them in `found`. */
  static listing(): Fields {
    const fields = new Fields();
    fields.#isListing = true;
    return fields;
  }

  /** The value to write; undefined for an optional field that is not changed and has no changed field inside it. */
  included<T>(name: string, value: T | Optional<T>): T | undefined {
    if (!(value instanceof Optional)) return value;
    const isChanged = Object.keys(this.#changes).some((changed) => `${changed}.`.startsWith(`${name}.`));
    return isChanged || this.#isListing ? value.value : undefined;
  }

  choose<T>(name: string, valid: T, badValues: () => Values<T>): T {
    if (this.#isListing) this.found.set(name, [...(this.found.get(name) ?? []), ...Object.keys(badValues())]);
    const label = this.#changes[name];
    return label === undefined ? valid : (badValues()[label]?.() ?? valid);
  }

  text(name: string, valid: string, maxBytes: number): string {
    return this.choose(name, valid, () => badTexts(valid, maxBytes));
  }

  copies(name: string, written: string, maxBytes: number): readonly string[] {
    return this.choose<readonly string[]>(name, [written], () => badCounts(written, maxBytes));
  }

  /** Formats each pair with `write`, and returns as many copies of it as are to be sent. */
  pairs(prefix: string, pairs: Pairs, maxBytes: number, write: (name: string, text: string) => string): string[] {
    return Object.entries(pairs).flatMap(([name, value]) => {
      const valid = this.included(prefix + name, value);
      if (valid === undefined) return [];
      // A name that the sender chooses is also a field.
      const [fixed = name] = name.split(unique);
      const sent = fixed === name ? name : fixed + this.text(`${prefix}${name}.name`, unique, maxBytes);
      return this.copies(prefix + name, write(sent, this.text(prefix + name, valid, maxBytes)), maxBytes);
    });
  }
}

export type Pairs = Readonly<Record<string, string | Optional<string>>>;

export function allOptional(pairs: Readonly<Record<string, string>>): Pairs {
  return Object.fromEntries(Object.entries(pairs).map(([name, value]) => [name, optional(value)]));
}

/** Encodes UTF-8 as one character per byte. A lone surrogate becomes three bytes that no decoder accepts. */
export function bytesOf(text: string): string {
  if (text.isWellFormed()) return Buffer.from(text).toString("latin1");
  return text
    .split(/\p{Cs}/u)
    .map(bytesOf)
    .join("\xed\xa0\x80");
}

export function base64Of(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("base64");
}
