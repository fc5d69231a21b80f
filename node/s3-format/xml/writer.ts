/** Serializes plain objects to the XML documents of S3 responses, and escapes text for XML. */

/** The content of an element: text, child elements by name, or an array for a repeated element. */
export type XmlContent = string | number | boolean | undefined | XmlFields | readonly (string | number | XmlFields)[];
export interface XmlFields {
  readonly [name: string]: XmlContent;
}

export const xmlDeclaration = '<?xml version="1.0" encoding="UTF-8"?>\n';
const namespace = "http://s3.amazonaws.com/doc/2006-03-01/";

/** Returns a document in the S3 namespace. Undefined fields are omitted. */
export function xmlDocument(root: string, fields: XmlFields): string {
  return `${xmlBegin(root, fields)}${xmlEnd(root, {})}`;
}

/** Returns the start of a document, for callers that write further elements themselves. `xmlEnd` finishes it. */
export function xmlBegin(root: string, fields: XmlFields): string {
  return `${xmlDeclaration}<${root} xmlns="${namespace}">${xmlElements(fields)}`;
}

export function xmlEnd(root: string, fields: XmlFields): string {
  return `${xmlElements(fields)}</${root}>`;
}

/**
 * Returns a document outside S3's namespace, such as an error, whose elements clients look up by bare name. `root` may be
 * followed by attributes. Characters that XML forbids become U+FFFD, so the document parses whatever request text it quotes.
 */
export function xmlDocumentWithoutNamespace(root: string, fields: XmlFields): string {
  return xmlDeclaration + element(root, fields).replace(/&#x(?!d;)[0-9a-f]+;/g, "\ufffd");
}

/** The fields as elements, for the part between `xmlBegin` and `xmlEnd`. */
export function xmlElements(fields: XmlFields): string {
  let text = "";
  for (const [name, content] of Object.entries(fields)) {
    if (content === undefined) continue;
    if (isList(content)) for (const item of content) text += element(name, item);
    else text += element(name, content);
  }
  return text;
}

/** `name` may be followed by XML attributes. */
function element(name: string, content: string | number | boolean | XmlFields): string {
  const end = name.indexOf(" ");
  const tag = end === -1 ? name : name.slice(0, end);
  return `<${name}>${typeof content === "object" ? xmlElements(content) : escapeXml(String(content))}</${tag}>`;
}

function isList(content: XmlContent): content is readonly (string | number | XmlFields)[] {
  return Array.isArray(content);
}

const entities: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };
const special = /[&<>"\r\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/;
const everySpecial = new RegExp(special, "g");

/**
 * Escapes text for XML. Control characters become character references, as in S3. Of these, parsers accept only
 * `&#xd;`, and most reject a document with any other. That is safer than an altered name, which a client would go on to
 * use. With `encoding-type=url`, every name can be read.
 */
export function escapeXml(text: string): string {
  return special.test(text)
    ? text.replace(everySpecial, (character) => entities[character] ?? `&#x${character.charCodeAt(0).toString(16)};`)
    : text;
}
