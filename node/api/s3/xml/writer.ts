/** The content of an element: text, elements by name, or a list for an element that comes several times. */
export type XmlContent = string | number | boolean | undefined | XmlFields | readonly (string | number | XmlFields)[];
export interface XmlFields {
  readonly [name: string]: XmlContent;
}

export const xmlDeclaration = '<?xml version="1.0" encoding="UTF-8"?>\n';
const namespace = "http://s3.amazonaws.com/doc/2006-03-01/";

/** A document of S3's. What is undefined is left out. */
export function xmlDocument(root: string, fields: XmlFields): string {
  return `${xmlBegin(root, fields)}${xmlEnd(root, {})}`;
}

/** The same up to an element that is written in another way; `xmlEnd` goes on behind it. */
export function xmlBegin(root: string, fields: XmlFields): string {
  return `${xmlDeclaration}<${root} xmlns="${namespace}">${elements(fields)}`;
}

export function xmlEnd(root: string, fields: XmlFields): string {
  return `${elements(fields)}</${root}>`;
}

/**
 * An error and the answer to a form have no namespace: clients look for their elements by their bare names. They can be read whatever text of
 * the request they repeat.
 */
export function xmlDocumentWithoutNamespace(root: "Error" | "PostResponse", fields: XmlFields): string {
  return `${xmlDeclaration}<${root}>${elements(fields).replace(/&#x(?!d;)[0-9a-f]+;/g, "\ufffd")}</${root}>`;
}

function elements(fields: XmlFields): string {
  let text = "";
  for (const [name, content] of Object.entries(fields)) {
    if (content === undefined) continue;
    if (isList(content)) for (const item of content) text += element(name, item);
    else text += element(name, content);
  }
  return text;
}

/** `name` may have attributes behind it. */
function element(name: string, content: string | number | boolean | XmlFields): string {
  const end = name.indexOf(" ");
  const tag = end === -1 ? name : name.slice(0, end);
  return `<${name}>${typeof content === "object" ? elements(content) : escapeXml(String(content))}</${tag}>`;
}

function isList(content: XmlContent): content is readonly (string | number | XmlFields)[] {
  return Array.isArray(content);
}

const entities: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };
const special = /[&<>"\r\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/;
const everySpecial = new RegExp(special, "g");

/**
 * Control characters become references, as with S3. Parsers take only `&#xd;` of these, and most refuse the document for another one: better
 * than a wrong name, from which a program would go on. With `encoding-type=url` all can be read.
 */
export function escapeXml(text: string): string {
  return special.test(text)
    ? text.replace(everySpecial, (character) => entities[character] ?? `&#x${character.charCodeAt(0).toString(16)};`)
    : text;
}
