/**
 * Encodes the optional fields of catalog rows and commands. They follow the required fields as one list of alternating
 * field numbers and values, sorted by number:
 *
 *   [ …required fields, [1, value, 4, value] ]       the list is omitted if no optional field is set
 *
 * A field can therefore be added without changing the bytes of older values. Each field belongs to a cluster level
 * (`level.ts`), and no node writes it below that level. An unknown field number is refused: it belongs to a level that
 * this build does not know, and a node that ignored it would diverge from the other nodes.
 */

import { firstLevel } from "../model/level.ts";
import { type Fields, fieldsOf, integerOf, listOf, malformed } from "./fields.ts";
import type { RowCursor } from "./row-cursor.ts";

/** `number` identifies the field in the encoding and must never change. */
interface OptionalField<T> {
  readonly number: number;
  /** The lowest cluster level that allows the field. A function if some values need a higher level than others. */
  readonly level: number | ((value: T) => number);
  readonly write: (value: T) => unknown;
  readonly read: (value: unknown) => T;
}

type NamedField<T> = OptionalField<unknown> & { readonly name: keyof T };

export type Definitions<T> = { readonly [Name in keyof T]-?: OptionalField<Exclude<T[Name], undefined>> };

/** The optional fields of one kind of row or command. */
export class OptionalFields<T extends object> {
  readonly #definitions: Definitions<T>;
  readonly #inOrder: readonly NamedField<T>[];
  readonly #byNumber: ReadonlyMap<number, NamedField<T>>;

  constructor(definitions: Definitions<T>) {
    this.#definitions = definitions;
    const entries = Object.entries(definitions) as [keyof T, OptionalField<unknown>][];
    // Copy the definitions into objects of identical shape, so that the loops below stay monomorphic.
    this.#inOrder = entries
      .map(([name, { number, level, write, read }]) => ({ name, number, level, write, read }))
      .toSorted((one, other) => one.number - other.number);
    this.#byNumber = new Map(this.#inOrder.map((field) => [field.number, field]));
  }

  /** Adds the encoded optional fields to `fields`, as one list, if there are any. Returns `fields`. */
  appendTo(fields: unknown[], values: T): Fields {
    const list = this.list(values);
    if (list.length > 0) fields.push(list);
    return fields;
  }

  /** The list of numbers and values by itself, for a value that has only optional fields. */
  list(values: T): Fields {
    const list: unknown[] = [];
    // Unlike `for…of`, `forEach` allocates nothing for each field, most of which are not set.
    this.#inOrder.forEach(({ name, number, write }) => {
      const value = values[name];
      if (value !== undefined) list.push(number, write(value));
    });
    return list;
  }

  /** Reads the list that `appendTo` added into `into`. `list` is undefined if `appendTo` added none. */
  readTrailing<Into extends object>(list: unknown, into: Into): Into & T {
    if (list === undefined) return into as Into & T;
    if (listOf(list).length === 0) throw malformed("a non-empty list of optional fields", list);
    return this.readList(list, into) as Into & T;
  }

  readList(value: unknown, into: object = {}): T {
    const list = listOf(value);
    const values: Partial<Record<keyof T, unknown>> = into;
    let latest = 0;
    for (let index = 0; index < list.length; index += 2) {
      const number = integerOf(list[index]);
      const known = this.#byNumber.get(number);
      if (known === undefined || number <= latest) throw malformed("known optional fields in ascending order", value);
      values[known.name] = known.read(list[index + 1]);
      latest = number;
    }
    return values as T;
  }

  /**
   * Moves the cursor from the start of a list to the value of the named field. Returns false if the list lacks that
   * field.
   */
  find(name: keyof T, cursor: RowCursor): boolean {
    const { number } = this.#definitions[name];
    for (let remaining = cursor.listLength(); remaining > 0; remaining -= 2) {
      const found = cursor.integer();
      if (found >= number) return found === number;
      cursor.skipValue();
    }
    return false;
  }

  /** Whether the list at the cursor contains any of the named fields. */
  hasAny(names: readonly (keyof T)[], cursor: RowCursor): boolean {
    const numbers = names.map((name) => this.#definitions[name].number);
    for (let remaining = cursor.listLength(); remaining > 0; remaining -= 2) {
      if (numbers.includes(cursor.integer())) return true;
      cursor.skipValue();
    }
    return false;
  }

  /** The lowest cluster level that allows all fields set in `values`. */
  levelOf(values: T): number {
    return this.#inOrder.reduce<number>((lowest, { name, level }) => {
      const value = values[name];
      return value === undefined ? lowest : Math.max(lowest, typeof level === "function" ? level(value) : level);
    }, firstLevel);
  }
}

/** Makes the fields nullable, for a command that patches them: null removes a field. */
export function orNull<T extends object>(definitions: Definitions<T>): Definitions<OrNull<T>> {
  const entries = Object.entries<OptionalField<unknown>>(definitions as never).map(
    ([name, { write, read, ...field }]) => {
      const nullable = {
        ...field,
        write: (value: unknown) => (value === null ? null : write(value)),
        read: (value: unknown) => (value === null ? null : read(value)),
      };
      return [name, nullable] as const;
    },
  );
  return Object.fromEntries(entries) as never;
}
/** A patch of `T`: an omitted field is kept, and null removes the field. */
export type OrNull<T> = { readonly [Name in keyof T]?: Exclude<T[Name], undefined> | null | undefined };

/**
 * Applies `change` to one folder in a list of per-folder settings that is sorted by folder name. The folder's entry is
 * dropped if `hasSettings` returns false for it.
 */
export function patchFolderList<T extends { readonly folder: string }>(
  entries: readonly T[],
  folder: string,
  change: OrNull<Omit<T, "folder">>,
  hasSettings: (after: T) => boolean,
): readonly T[] {
  const previous = entries.find((item) => item.folder === folder);
  const given = Object.fromEntries(Object.entries(change).filter(([, value]) => value !== undefined));
  const fields = Object.entries({ ...previous, ...given, folder }).filter(([, value]) => value !== null);
  const after = Object.fromEntries(fields) as T;
  const others = entries.filter((item) => item !== previous);
  if (!hasSettings(after)) return others;
  const bytesOf = (item: T) => Buffer.from(item.folder);
  return [...others, after].toSorted((one, other) => Buffer.compare(bytesOf(one), bytesOf(other)));
}

/** An array of `length` required fields, followed by the list of optional fields if there is one. */
export function fieldsWithExtrasOf(value: unknown, length: number): Fields {
  return fieldsOf(value, Array.isArray(value) && value.length > length ? length + 1 : length);
}
