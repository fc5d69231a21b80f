/** Reads the XML body of a WebDAV request as a tree, and writes a part of such a tree out again. */

import { DepositoError } from "../../../base/errors.ts";
import { limitedXmlParser } from "../../../s3-format/xml/reader.ts";
import { escapeXml } from "../../../s3-format/xml/writer.ts";
import type { Exchange } from "../../exchange.ts";
import { hasBody } from "../../transfer/unused-body.ts";
import { readDocument } from "../json-body.ts";
import type { DavCall } from "./resources.ts";

export interface XmlElement {
  /** `{namespace}name`, such as `{DAV:}prop`. */
  readonly key: string;
  readonly namespace: string;
  readonly name: string;
  /** Serialized, each with a leading space and with the declaration of its namespace. */
  readonly attributes: string;
  readonly content: (XmlElement | string)[];
}

export const xmlHeaders = { "Cache-Control": "no-store", "Content-Type": "application/xml; charset=utf-8" } as const;

/**
 * The most elements in a body. Real programs send a few dozen. The limit matters because a listing repeats the name of
 * each unknown property for every file.
 */
const maxElements = 256;
const maxNameLength = 256;
const utf8 = new TextDecoder("utf-8", { fatal: true });

/**
 * Returns the body's root element, which must have the name `root` in the namespace `DAV:`. Returns undefined if there
 * is no body.
 * @throws {DepositoError} `invalid-body`, `upload-timeout`
 */
export async function readXml({ options, exchange }: DavCall, root: string): Promise<XmlElement | undefined> {
  const bytes = hasBody(exchange.request) ? await readDocument(exchange, "XML", options.config.limits) : undefined;
  if (bytes === undefined || bytes.length === 0) return undefined;
  const element = parse(decode(bytes));
  return element?.key === `{DAV:}${root}` ? element : refuse(`the root element must be ${root}, in the namespace DAV:`);
}

function decode(bytes: Buffer): string {
  try {
    return utf8.decode(bytes);
  } catch {
    return refuse("it must be UTF-8");
  }
}

function parse(text: string): XmlElement | undefined {
  const top: XmlElement = { key: "", namespace: "", name: "", attributes: "", content: [] };
  const open = [top];
  let count = 0;
  // Accept only XML 1.0. Stored properties appear in other people's listings, which must stay well-formed XML 1.0.
  const parser = limitedXmlParser({ xmlns: true, defaultXMLVersion: "1.0", forceXMLVersion: true }, refuse);
  parser.on("opentag", ({ uri: namespace, prefix: own, local: name, attributes: given }) => {
    if (own === "xml") refuse("no element may have the prefix xml");
    const key = `{${namespace}}${name}`;
    if (++count > maxElements) refuse(`it may have at most ${maxElements} elements`);
    if (key.length > maxNameLength) refuse(`a name with its namespace may have at most ${maxNameLength} characters`);
    const attributes = Object.values(given).map(({ name: qualified, prefix, local, uri, value }, at) => {
      if (qualified === "xmlns" || prefix === "xmlns") return "";
      if (prefix === "" || prefix === "xml") return ` ${qualified}="${escapeXml(value)}"`;
      return ` xmlns:a${at}="${escapeXml(uri)}" a${at}:${local}="${escapeXml(value)}"`;
    });
    const element = { key, namespace, name, attributes: attributes.join(""), content: [] };
    open.at(-1)?.content.push(element);
    open.push(element);
  });
  for (const event of ["text", "cdata"] as const) parser.on(event, (part) => void open.at(-1)?.content.push(part));
  parser.on("closetag", () => void open.pop());
  parser.write(text).close();
  return childrenOf(top)[0];
}

function refuse(reason: string): never {
  throw new DepositoError("invalid-body", `the XML is not valid: ${reason.slice(0, 200)}`);
}

export function childrenOf(element: XmlElement | undefined): readonly XmlElement[] {
  return element?.content.filter((each) => typeof each !== "string") ?? [];
}

/** The child of that name in the namespace `DAV:`. */
export function childOf(element: XmlElement | undefined, name: string): XmlElement | undefined {
  return childrenOf(element).find(({ key }) => key === `{DAV:}${name}`);
}

/**
 * Writes an element or a text as XML. The result declares every namespace except `DAV:`, so it fits into any response
 * that begins with `startOfDocument`.
 */
export function serialize(node: XmlElement | string): string {
  if (typeof node === "string") return escapeXml(node);
  const { namespace, name, attributes, content } = node;
  // Elements of `DAV:` get the prefix `D:`, because Windows and Office look for the prefix, and not for the namespace.
  const [tag, declaration] = namespace === "DAV:" ? [`D:${name}`, ""] : [name, ` xmlns="${escapeXml(namespace)}"`];
  const start = tag + declaration + attributes;
  return content.length === 0 ? `<${start}/>` : `<${start}>${content.map(serialize).join("")}</${tag}>`;
}

/** The empty element that names a property. `key` is as in `XmlElement`. */
export function nameElement(key: string): string {
  const end = key.lastIndexOf("}");
  return serialize({ key, namespace: key.slice(1, end), name: key.slice(end + 1), attributes: "", content: [] });
}

export function startOfDocument(root: string): string {
  return `<?xml version="1.0" encoding="utf-8"?>\n<D:${root} xmlns:D="DAV:">`;
}

/**
 * Returns the `href` of the request's own target. It keeps the spelling of the request's path, because programs compare
 * the two. A folder's `href` always ends with a slash.
 */
export function ownHref({ target: { path } }: Exchange, isFolder: boolean): string {
  return escapeXml(isFolder && !path.endsWith("/") ? `${path}/` : path);
}

export function propstat(properties: string, status: string): string {
  return `<D:propstat><D:prop>${properties}</D:prop><D:status>HTTP/1.1 ${status}</D:status></D:propstat>`;
}
