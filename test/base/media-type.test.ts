import assert from "node:assert/strict";
import { test } from "node:test";
import { explicitMediaType, isDerivedType, mediaTypeOf, TextDetector } from "../../node/base/media-type.ts";

function isText(bytes: Uint8Array, pieceBytes = bytes.length): boolean {
  const check = new TextDetector();
  for (let at = 0; at < bytes.length; at += pieceBytes) check.update(bytes.subarray(at, at + pieceBytes));
  return check.isText;
}

test("Media type: the extension determines the type, and the bytes determine whether it is text", () => {
  const types = [
    ["photos/cat.JPG", false, "image/jpeg"],
    ["notes.txt", true, "text/plain; charset=utf-8"],
    ["latin1.txt", false, "text/plain"],
    ["page.html", true, "text/html; charset=utf-8"],
    ["data.json", true, "application/json"],
    ["drawing.svg", true, "image/svg+xml"],
    ["program.ts", true, "text/plain; charset=utf-8"],
    ["film.ts", false, "video/mp2t"],
    ["Makefile", true, "text/plain; charset=utf-8"],
    ["song.flac", false, "audio/flac"],
    ["mp3", false, "application/octet-stream"],
    ["a.b/core", false, "application/octet-stream"],
  ] as const;
  for (const [name, text, type] of types) {
    assert.equal(mediaTypeOf(name, text), type, name);
    assert.ok(isDerivedType(name, type), name);
  }
  assert.ok(!isDerivedType("notes.txt", "text/markdown"));
});

test("Media type: UTF-8 text is detected even if chunks split its characters", () => {
  const text = Buffer.from("Ação 日本語 👩‍💻\n");
  for (let pieceBytes = 1; pieceBytes <= text.length; pieceBytes++)
    assert.ok(isText(text, pieceBytes), `${pieceBytes}`);
  assert.ok(!isText(Buffer.from("Ação", "latin1"), 1));
  assert.ok(!isText(text.subarray(0, -2)), "the text ends in the middle of a character");
  assert.ok(!isText(Buffer.from("a\0b")));
  assert.ok(!isText(Buffer.alloc(0)));
});

test("Media type: a wildcard range is not an explicit type", () => {
  for (const range of ["*/*", "image/*", "*/*; charset=utf-8", "text/* ", ""])
    assert.equal(explicitMediaType(range), undefined);
  for (const type of ["image/jpeg", "text/x*", "text/plain; note=a/*"]) assert.equal(explicitMediaType(type), type);
});
