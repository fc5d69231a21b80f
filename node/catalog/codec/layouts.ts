/**
 * Building blocks for declaring how a command or row is encoded. A layout lists the fields in order, with a writer and
 * a reader for each. The readers are the strict ones from `fields.ts`.
 */
import {
  booleanOf,
  choiceOf,
  distinctOf,
  type Fields,
  fieldsOf,
  integerOf,
  listOf,
  logIndexOf,
  nodeIdOf,
  optionalOf,
  withFieldName,
  writeSequenceOf,
} from "./fields.ts";

/** How one value is written and read. */
export interface Field<T> {
  readonly write: (value: T) => unknown;
  readonly read: (value: unknown) => T;
  /** The lowest cluster level that allows the value. If omitted, every level does. */
  readonly levelOf?: ((value: T) => number) | undefined;
}

export type Layout<T> = { readonly [Name in keyof T]-?: Field<T[Name]> };

export const verbatim = <T>(read: (value: unknown) => T): Field<T> => ({ write: (value) => value, read });
export const optional = <T>({ write, read }: Field<T>): Field<T | undefined> => ({
  write: (value) => (value === undefined ? undefined : write(value)),
  read: (value) => optionalOf(value, read),
});
export const repeated = <T>({ write, read }: Field<T>): Field<readonly T[]> => ({
  write: (values) => values.map(write),
  read: (value) => listOf(value).map(read),
});

/** Encodes a value as its index in `choices`. New choices may only be appended. */
export const choice = <T extends string>(choices: readonly T[]): Field<T> => ({
  write: (value) => choices.indexOf(value),
  read: (value) => choiceOf(value, choices),
});

export const integer = verbatim(integerOf);
export const bool = verbatim(booleanOf);
export const writeSequence = verbatim(writeSequenceOf);
export const node = verbatim(nodeIdOf);
export const logIndex = verbatim(logIndexOf);
export const distinctNodes = verbatim<readonly ReturnType<typeof nodeIdOf>[]>((value) =>
  distinctOf(value, nodeIdOf, (id) => id),
);

/** Encodes an object as the list of its fields, in layout order. */
export function rowOf<T extends object>(fields: Layout<T>): Field<T> {
  const row = columnsOf(fields);
  return {
    write: (value) => writeRow(row, value),
    read: (value) => readRow(row, fieldsOf(value, row.length), {}) as T,
  };
}

export type Column = Field<unknown> & { readonly key: never };

/** Lists a layout's fields as objects of identical shape, so that the loops below stay monomorphic. */
export function columnsOf(fields: object): readonly Column[] {
  return Object.entries<Field<unknown>>(fields as never).map(([key, { write, read, levelOf }]) => ({
    key: key as never,
    write,
    read,
    levelOf,
  }));
}

export function writeRow(row: readonly Column[], value: object): unknown[] {
  return row.map(({ key, write }) => write(value[key]));
}

export function readRow(row: readonly Column[], list: Fields, into: Record<string, unknown>): object {
  for (let index = 0; index < row.length; index += 1) {
    const { key, read } = row[index] as Column;
    try {
      into[key] = read(list[index]);
    } catch (error) {
      throw withFieldName(key, error);
    }
  }
  return into;
}
