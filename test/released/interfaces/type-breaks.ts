/**
 * Compares two versions of a type inside the compiler, for `library.ts`. Assignability alone would miss a lost optional
 * field and a narrowed parameter of a method, and would name only the first difference.
 */

/** A program passes a `sent` value and reads a `received` one. A `named` type may be either, so it must only keep its parts. */
type Direction = "sent" | "received" | "named";
type Reversed = { sent: "received"; received: "sent"; named: "named" };

/** A union with one sentence for each difference, or `never`. */
export type Breaks<Old, Now, D extends Direction, Path extends string, Depth extends 0[] = []> =
  IsSame<Old, Now> extends true
    ? never
    : Depth["length"] extends 12
      ? Unassignable<Old, Now, D, Path>
      : OrElse<PartBreaks<Old, Now, D, Path, [...Depth, 0]>, Unassignable<Old, Now, D, Path>>;

type IsSame<A, B> = (<T>(value: T) => T extends A ? 1 : 2) extends <T>(value: T) => T extends B ? 1 : 2 ? true : false;
type OrElse<First, Second> = [First] extends [never] ? Second : First;

type Unassignable<Old, Now, D extends Direction, Path extends string> = {
  sent: [Old] extends [Now] ? never : `${Path} takes less`;
  received: [Widened<Now>] extends [Widened<Old>] ? never : `${Path} may be of another type`;
  named: never;
}[D];

/** Results may gain named values, such as the code of a new problem. Their parts are compared one by one. */
type Widened<T> = T extends string ? string : T extends object ? ObjectKind<T> : T;
type ObjectKind<T> = T extends unknown[]
  ? unknown[]
  : T extends readonly unknown[]
    ? readonly unknown[]
    : T extends Promise<unknown>
      ? Promise<unknown>
      : T extends AsyncIterable<unknown>
        ? AsyncIterable<unknown>
        : object;

type PartBreaks<Old, Now, D extends Direction, Path extends string, Depth extends 0[]> =
  | (Old extends string
      ? Old extends Now
        ? never
        : `${Path} has lost the value ${string extends Old ? "string" : Old}`
      : never)
  | Breaks<Content<Old>, Content<Now>, D, `${Path}[]`, Depth>
  | Breaks<Calls<Old>["result"], Calls<Now>["result"], D, `${Path}()`, Depth>
  | ArgumentBreaks<Calls<Old>["args"], Calls<Now>["args"], Reversed[D], Path, Depth>
  | FieldBreaks<Records<Old>, Records<Now>, D, Path, Depth>;

type Content<T> = T extends string
  ? never
  : T extends Promise<infer C>
    ? C
    : T extends AsyncIterable<infer C>
      ? C
      : T extends Iterable<infer C>
        ? C
        : never;

/** Up to three overloads, or a constructor. */
type Calls<T> = T extends { (...args: infer A): infer R; (...args: infer B): infer S; (...args: infer C): infer U }
  ? { args: A | B | C; result: R | S | U }
  : T extends new (
        ...args: infer A
      ) => infer R
    ? { args: A; result: R }
    : never;

type ArgumentBreaks<Old, Now, D extends Direction, Path extends string, Depth extends 0[]> = OrElse<
  FieldBreaks<Old, Now, D, `${Path} argument`, Depth, Extract<Keys<Old>, `${number}`>>,
  Unassignable<Old, Now, D, Path>
>;

type Records<T> = T extends string | number | readonly unknown[] | Promise<unknown> | AsyncGenerator
  ? never
  : T & object;
type Keys<T> = T extends unknown ? Exclude<keyof T & string, "prototype"> : never;
type Field<T, Key> = T extends unknown ? T[Key & keyof T] : never;

type FieldBreaks<
  Old,
  Now,
  D extends Direction,
  Path extends string,
  Depth extends 0[],
  Key = Keys<Old>,
> = Key extends string
  ? Key extends Keys<Now>
    ?
        | Breaks<Field<Old, Key>, Field<Now, Key>, D, `${Path}.${Key}`, Depth>
        | (D extends "received"
            ? Key extends Exclude<keyof Old, keyof Now>
              ? `${Path}.${Key} may be missing`
              : never
            : never)
    : `${Path}.${Key} is gone`
  : never;
