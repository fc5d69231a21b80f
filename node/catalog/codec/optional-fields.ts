/**
 * Fields that only some rows and commands of a kind have. They follow the common ones, as one list of number and value
 * in turn, in the order of the numbers:
 *
 *   [ …fields of all, [1, value, 4, value] ]       without any of them there is no list
 *
 * So a field can be added without changing the bytes of older values. Each belongs to a level of the group
 * (`level.ts`), and no node writes it before. An unknown number is refused: it belongs to a level that this build does
 * not know, and a node that ignored it would come to another catalog than the others.
 */
import { type Fields, fieldsOf, integerOf, listOf, malformed } from "./fields.ts";
import type { RowCursor } from "./row-cursor.ts";

/** `number` is the field's number in the encoding, for ever. */
interface OptionalField<T> {
  readonly number: number;
  /** Of the group that may have it, where some of its values are newer than the field. */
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
    // All of one shape, whatever else their definitions have, so that the loops below stay monomorphic.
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

  /** The list alone, for a value that consists of optional fields only. */
  list(values: T): Fields {
    const list: unknown[] = [];
    for (const { name, number, write } of this.#inOrder) {
      const value = values[name];
      if (value !== undefined) list.push(number, write(value));
    }
    return list;
  }

  /** Reads what `appendTo` added, which is undefined without a list, into `into`. */
  readTrailing<Into extends object>(list: unknown, into: Into): Into & T {
    if (list === undefined) return into as Into & T;
    if (listOf(list).length === 0) throw malformed("optional fields", list);
    return this.readList(list, into) as Into & T;
  }

  readList(value: unknown, into: object = {}): T {
    const list = listOf(value);
    const values: Partial<Record<keyof T, unknown>> = into;
    let latest = 0;
    for (let index = 0; index < list.length; index += 2) {
      const number = integerOf(list[index]);
      const known = this.#byNumber.get(number);
      if (known === undefined || number <= latest) throw malformed("optional fields in their order", value);
      values[known.name] = known.read(list[index + 1]);
      latest = number;
    }
    return values as T;
  }

  /** Moves the cursor from the beginning of a list to the value of one field; false if it has none. */
  find(name: keyof T, cursor: RowCursor): boolean {
    const { number } = this.#definitions[name];
    for (let remaining = cursor.listLength(); remaining > 0; remaining -= 2) {
      const found = cursor.integer();
      if (found >= number) return found === number;
      cursor.skipValue();
    }
    return false;
  }

  /** Whether the list at the cursor has any of these. */
  hasAny(names: readonly (keyof T)[], cursor: RowCursor): boolean {
    const numbers = names.map((name) => this.#definitions[name].number);
    for (let remaining = cursor.listLength(); remaining > 0; remaining -= 2) {
      if (numbers.includes(cursor.integer())) return true;
      cursor.skipValue();
    }
    return false;
  }

  /** The lowest level at which all of these may be written. */
  levelOf(values: T): number {
    let lowest = 1;
    for (const { name, level } of this.#inOrder) {
      const value = values[name];
      if (value !== undefined) lowest = Math.max(lowest, typeof level === "function" ? level(value) : level);
    }
    return lowest;
  }
}

/** The same fields for a command that changes them: null removes one. */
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
/** Left out: it stays. */
export type OrNull<T> = { readonly [Name in keyof T]?: Exclude<T[Name], undefined> | null | undefined };

/** What is said of each folder, in their order, after the change of one; it goes where `hasSettings` says that nothing is said of it any more. */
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

/** An array of `length` fields, followed by the list of optional ones if there are any. */
export function fieldsWithExtrasOf(value: unknown, length: number): Fields {
  return fieldsOf(value, Array.isArray(value) && value.length > length ? length + 1 : length);
}
