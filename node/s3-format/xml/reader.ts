/**
 * A streaming parser for the XML documents of S3 requests. It validates each document against a shape (see shape.ts)
 * while parsing, and returns a typed object.
 */

import type { SaxesOptions, SaxesParser } from "saxes";
import { lazyPackage } from "../../base/lazy-package.ts";
import { S3Error } from "../errors.ts";
import type { DocumentShape, Parsed, Shape } from "./shape.ts";

const saxes = lazyPackage<{ SaxesParser: typeof SaxesParser }>("saxes");

/** Clients send two or three attributes: namespaces, and the type of a grantee. */
const maxAttributes = 8;
/** Error messages quote element names, which could be as long as the whole document. */
const maxMessageLength = 200;

/** An element whose end tag has not been read yet. */
interface OpenElement {
  readonly name: string;
  readonly shape: Shape;
  readonly children: Record<string, unknown>;
  text: string;
}

export interface XmlReader<Result> {
  write(chunk: string): void;
  end(): Result;
}

/** Parses a complete document. @throws as `xmlReader` does */
export function parseXml<S extends DocumentShape>(document: string, shape: S): Parsed<S> {
  const reader = xmlReader(shape);
  reader.write(document);
  return reader.end();
}

/**
 * Creates a reader that takes a document in pieces and fails at the first element that `shape` does not allow.
 * Namespaces are ignored.
 * @throws {S3Error} `MalformedXML`, `NotImplemented`, or the `code` of a list that has too many items
 */
export function xmlReader<S extends DocumentShape>(shape: S): XmlReader<Parsed<S>> {
  const open: OpenElement[] = [];
  let result: unknown;
  const parser = limitedXmlParser({}, refuse, ({ name: qualified }) => {
    const name = qualified.slice(qualified.indexOf(":") + 1);
    const parent = open.at(-1);
    if (parent === undefined && name !== shape.root) refuse(`the root element must be ${shape.root}`);
    open.push({ name, shape: parent === undefined ? shape : childShape(parent, name), children: {}, text: "" });
  });
  for (const event of ["text", "cdata"] as const)
    parser.on(event, (text) => {
      const element = open.at(-1);
      if (element !== undefined) addText(element, text);
    });
  parser.on("closetag", () => {
    const element = open.pop();
    const parent = open.at(-1);
    if (element === undefined) return;
    if (parent === undefined) result = valueOf(element);
    else addChild(parent, element);
  });
  return {
    write: (chunk) => void parser.write(chunk),
    end: () => {
      parser.close();
      return result as Parsed<S>;
    },
  };
}

/**
 * A parser with the limits of every XML request. A DOCTYPE is refused, so only XML's predefined entities exist. The
 * parser has one listener for each event, so pass the one for `opentagstart` here.
 */
export function limitedXmlParser<Options extends SaxesOptions>(
  options: Options,
  onInvalid: (reason: string) => never,
  onTagStart?: (tag: { readonly name: string }) => void,
): SaxesParser<Options> {
  let attributeCount = 0;
  const parser = new (saxes().SaxesParser)(options);
  parser.on("error", ({ message }) => onInvalid(message));
  parser.on("doctype", () => onInvalid("a DOCTYPE is not allowed"));
  parser.on("opentagstart", (tag) => {
    attributeCount = 0;
    onTagStart?.(tag);
  });
  parser.on("attribute", () => {
    attributeCount += 1;
    if (attributeCount > maxAttributes) onInvalid(`an element may have at most ${maxAttributes} attributes`);
  });
  return parser;
}

function childShape(parent: OpenElement, name: string): Shape {
  const { shape, children } = parent;
  if (shape.type === "unsupported") throw notSupported(parent.name, shape.advice);
  const child = shape.type === "group" && Object.hasOwn(shape.children, name) ? shape.children[name] : undefined;
  if (child === undefined) return refuse(`${parent.name} has an unknown element: ${name}`);
  if (child.type !== "list") return name in children ? refuse(`${parent.name} has more than one ${name}`) : child;
  if (itemsOf(parent, name).length < child.maxCount) return child.item;
  throw new S3Error(child.code, `${parent.name} may have at most ${child.maxCount} ${name} elements`);
}

function addText(element: OpenElement, text: string): void {
  const { name, shape } = element;
  if (shape.type === "group") {
    if (text.trim() !== "") refuse(`${name} may contain elements, but no text`);
    return;
  }
  element.text += text;
  if (shape.type === "text" && element.text.length > shape.maxLength)
    refuse(`${name} may have at most ${shape.maxLength} characters`);
}

function addChild(parent: OpenElement, child: OpenElement): void {
  const isItem = parent.shape.type === "group" && parent.shape.children[child.name]?.type === "list";
  if (isItem) itemsOf(parent, child.name).push(valueOf(child));
  else parent.children[child.name] = valueOf(child);
}

function itemsOf({ children }: OpenElement, name: string): unknown[] {
  return (children[name] ??= []) as unknown[];
}

function valueOf({ name, shape, children, text }: OpenElement): unknown {
  switch (shape.type) {
    case "group":
      return children;
    case "text":
      return text;
    case "flag": {
      const value = text.trim().toLowerCase();
      return ["true", "false", ""].includes(value) ? value === "true" : refuse(`${name} must be true or false`);
    }
    case "unsupported":
      if (shape.defaults.includes(text.trim())) return undefined;
      throw notSupported(name, shape.advice);
  }
}

function notSupported(name: string, advice: string): S3Error {
  return new S3Error("NotImplemented", `${name} is not supported: ${advice}`);
}

function refuse(reason: string): never {
  throw new S3Error("MalformedXML", `The XML is not valid: ${reason.slice(0, maxMessageLength)}`);
}
