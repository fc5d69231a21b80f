import { badCounts, badTexts, unique, type Values } from "./bad-values.ts";

/** The label of a bad value for each field that is changed. */
export type Changes = Readonly<Record<string, string>>;

/** A field that the valid request leaves out, with a value that it could have. */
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
 * Every part of a request passes through here while the request is written. So one description of a request gives the
 * valid one, the list of its fields, and each request with a bad value, which is signed and framed like the valid one.
 * The name of a field inside another one is that field's name, a dot, and its own.
 */
export class Fields {
  /** The labels of the bad values of each field; filled only by `Fields.listing()`. */
  readonly found = new Map<string, string[]>();
  readonly #changes: Changes;
  #isListing = false;

  constructor(changes: Changes = {}) {
    this.#changes = changes;
  }

  /** Writes all fields, optional ones too, in order to find them. */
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

  /** Each named text as `write` makes it, as often as it is to be sent. */
  pairs(prefix: string, pairs: Pairs, maxBytes: number, write: (name: string, text: string) => string): string[] {
    return Object.entries(pairs).flatMap(([name, value]) => {
      const valid = this.included(prefix + name, value);
      if (valid === undefined) return [];
      // A name that its sender chooses is a field too.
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

/** UTF-8 with one character for each byte. A lone surrogate becomes the three bytes that no decoder accepts. */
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
