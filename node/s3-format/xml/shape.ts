/**
 * Shapes: schemas that declare what the XML document of an S3 request may contain. A document can be read only through
 * its shape, so no undeclared element is accepted and then ignored. Every element is optional, and each operation
 * reports missing ones with S3's error codes.
 */
import type { S3Code } from "../errors.ts";

export type Shape = Text | Flag | Unsupported | Group;
export type Children = Readonly<Record<string, Shape | List>>;

export interface Text {
  readonly type: "text";
  readonly maxLength: number;
}
export interface Flag {
  readonly type: "flag";
}
export interface Unsupported {
  readonly type: "unsupported";
  readonly advice: string;
  readonly defaults: readonly string[];
}
export interface Group<S extends Children = Children> {
  readonly type: "group";
  readonly children: S;
}
export interface List<S extends Shape = Shape> {
  readonly type: "list";
  readonly item: S;
  readonly maxCount: number;
  readonly code: S3Code;
}

export interface DocumentShape<S extends Children = Children> extends Group<S> {
  readonly root: string;
}

/** What the reader returns for a shape. Elements keep the order of the document. */
export type Parsed<S> = S extends Text
  ? string
  : S extends Flag
    ? boolean
    : S extends { readonly type: "list"; readonly item: infer Item }
      ? readonly Parsed<Item>[]
      : S extends { readonly type: "group"; readonly children: infer Members }
        ? { readonly [Name in keyof Members]?: Parsed<Members[Name]> }
        : undefined;

/** Text without child elements. The default limit is well above S3's longest value, a key of 1,024 bytes. */
export function text(maxLength = 4096): Text {
  return { type: "text", maxLength };
}

/** `true` or `false`; an empty element is false. */
export const flag: Flag = { type: "flag" };

/** Child elements, each at most once unless it is a `list`, and no text. */
export function group<S extends Children>(children: S): Group<S> {
  return { type: "group", children };
}

/** An element that may be repeated. More than `maxCount` items are rejected with `code`. */
export function list<S extends Shape>(item: S, maxCount: number, code: S3Code = "MalformedXML"): List<S> {
  return { type: "list", item, maxCount, code };
}

/**
 * An element for an unsupported S3 or MinIO feature. It is rejected with `advice` unless its text is one of the
 * `defaults`, which leave the feature off.
 */
export function unsupported(advice: string, defaults: readonly string[] = [""]): Unsupported {
  return { type: "unsupported", advice, defaults };
}

export function documentShape<S extends Children>(root: string, children: S): DocumentShape<S> {
  return { ...group(children), root };
}
