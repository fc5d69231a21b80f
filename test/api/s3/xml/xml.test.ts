import assert from "node:assert/strict";
import { test } from "node:test";
import { S3Error } from "../../../../node/s3-format/errors.ts";
import { parseXml, xmlReader } from "../../../../node/s3-format/xml/reader.ts";
import { documentShape, flag, group, list, text } from "../../../../node/s3-format/xml/shape.ts";
import { xmlDocument, xmlDocumentWithoutNamespace } from "../../../../node/s3-format/xml/writer.ts";

const listShape = documentShape("List", { Contents: list(group({ Key: text() }), 2) });

function isMalformed(error: unknown): boolean {
  return error instanceof S3Error && error.code === "MalformedXML";
}

test("S3 XML: keys with special characters round-trip", () => {
  const key = `a&b<c>"d"]]>é\r\n\t'`;
  const document = xmlDocument("List", { Contents: [{ Key: key }, { Key: "b" }], Left: undefined });
  for (const length of [1, 2, 7, document.length]) {
    const reader = xmlReader(listShape);
    for (let at = 0; at < document.length; at += length) reader.write(document.slice(at, at + length));
    assert.deepEqual(reader.end(), { Contents: [{ Key: key }, { Key: "b" }] });
  }
});

test("S3 XML: characters that XML forbids become character references in a listing, and are replaced in an error", () => {
  const without = ["\uffff", "\ufffe", "\u0000", "\u0001", "\u001f"];
  const Key = `a${without.join("b")}`;
  assert.match(xmlDocument("List", { Key }), /<Key>a&#xffff;b&#xfffe;b&#x0;b&#x1;b&#x1f;<\/Key>/);
  const error = xmlDocumentWithoutNamespace("Error", { Key: `${Key}\r` });
  assert.equal(
    parseXml(error, documentShape("Error", { Key: text() })).Key,
    `a${without.map(() => "\ufffd").join("b")}\r`,
  );
});

test("S3 XML: a DOCTYPE, unknown entities, a wrong root, and excessive depth or length are refused", () => {
  const deep = `${"<a>".repeat(100)}${"</a>".repeat(100)}`;
  const long = `<a>${"<b/>".repeat(100_000)}</a>`;
  const bombs = ['<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>', "<a>&b;</a>", "<b/>", "<a>", "", deep, long];
  const attributes = `<a ${Array.from({ length: 9 }, (_, at) => `x${at}=""`).join(" ")}/>`;
  const wrong = [attributes, "<a/><a/>", "<a><constructor/></a>", "<a><b>1<![CDATA[23]]></b></a>", "<a><c>yes</c></a>"];
  const shape = documentShape("a", { b: list(text(2), 10), c: flag });
  for (const document of [...bombs, ...wrong])
    assert.throws(() => parseXml(document, shape), isMalformed, document.slice(0, 40));
  assert.deepEqual(parseXml('<s:a xmlns:s="s3"><b>12</b> <s:c>True</s:c></s:a>', shape), { b: ["12"], c: true });
});
