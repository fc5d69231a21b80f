import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeText } from "../../console/files/details/decode-text.ts";

const text = "Olá, São João";
const whole = { isComplete: true };

test("Console: the text preview shows UTF-8, with or without a byte order mark, and no other encoding", () => {
  assert.equal(decodeText(Buffer.from(text), whole), text);
  assert.equal(decodeText(Buffer.from(`\ufeff${text}`), whole), text);
  assert.equal(decodeText(Buffer.from(`\ufeff${text}`, "utf16le"), whole), undefined);
  for (const isComplete of [true, false])
    assert.equal(decodeText(Buffer.from(text, "latin1"), { isComplete }), undefined);
});

test("Console: a preview may end in the middle of a character, but a whole file may not", () => {
  const cut = Buffer.from("até").subarray(0, -1);
  assert.equal(decodeText(cut, { isComplete: false }), "at");
  assert.equal(decodeText(cut, whole), undefined);
});
