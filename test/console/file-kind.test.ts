/** Tests which icon a file gets, and which files get a thumbnail. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { mediaTypeOf, previewKindOf } from "../../console/files/details/preview-kind.ts";
import { isBitmap, kindOf } from "../../console/state/files/file-kind.ts";

const untyped = "application/octet-stream";

test("Console: a file's kind follows its extension, and otherwise its content type", () => {
  assert.equal(kindOf("trip/IMG_1.JPG", untyped), "image");
  assert.equal(kindOf("main.ts", "video/mp2t"), "code");
  assert.equal(kindOf("backup.tar.gz"), "archive");
  assert.equal(kindOf("scans.zip/1", "application/pdf"), "pdf");
  assert.equal(kindOf("notes", "text/plain; charset=utf-8"), "text");
  assert.equal(kindOf("photos.png/"), "folder");
  assert.equal(kindOf("pdf", untyped), "file");
  assert.equal(kindOf("a.constructor", untyped), "file");
});

test("Console: only pictures that browsers decode to pixels are bitmaps", () => {
  assert.equal(isBitmap("IMG_1.JPG", untyped), true);
  assert.equal(isBitmap("avatars/7", "image/png"), true);
  assert.equal(isBitmap("logo.svg", "image/svg+xml"), false);
  assert.equal(isBitmap("IMG_1.CR2", "image/x-canon-cr2"), false);
  assert.equal(isBitmap("report.pdf", "image/png"), false);
});

test("Console: a framed file is requested as a plain PDF, even if a browser would take its type for HTML", () => {
  const types = ["application/pdf", "application/pdf; version=1.7", "application/pdf;a=b,text/html"];
  for (const type of types) assert.deepEqual([previewKindOf(type), mediaTypeOf(type)], ["document", "application/pdf"]);
});
