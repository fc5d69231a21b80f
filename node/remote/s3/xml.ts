/** Parses the XML responses of an untrusted store into a tree of bounded size, and escapes text for requests. */

import { SaxesParser } from "saxes";

export interface XmlElement {
  readonly name: string;
  text: string;
  readonly children: XmlElement[];
}

/** A page of 1,000 objects or uploads has about 12,000 elements. */
const maxElements = 30_000;

/** Returns the root element, or undefined if the text is malformed, has a DTD, or has too many elements. */
export function parseXml(text: string): XmlElement | undefined {
  const document: XmlElement = { name: "", text: "", children: [] };
  const open = [document];
  let count = 0;
  const parser = new SaxesParser();
  const append = (more: string) => {
    (open.at(-1) ?? document).text += more;
  };
  parser.on("doctype", () => parser.fail("a DTD"));
  parser.on("opentag", ({ name }) => {
    if (++count > maxElements) parser.fail("too many elements");
    const element = { name, text: "", children: [] };
    open.at(-1)?.children.push(element);
    open.push(element);
  });
  parser.on("closetag", () => void open.pop());
  parser.on("text", append);
  parser.on("cdata", append);
  try {
    // Stores send white space ahead of a slow response, to keep the connection open.
    parser.write(text.trimStart()).close();
  } catch {
    return undefined;
  }
  return document.children[0];
}

export function childrenOf(element: XmlElement, name: string): XmlElement[] {
  return element.children.filter((child) => child.name === name);
}

export function textOf(element: XmlElement | undefined, name: string): string | undefined {
  return element?.children.find((child) => child.name === name)?.text;
}

export function escapeXml(text: string): string {
  return text.replace(/[<>&\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}
