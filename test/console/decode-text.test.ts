/** Tests the charset detection of the console's text preview. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeText } from "../../console/files/details/decode-text.ts";

test("Console: the text preview detects the encoding from the byte-order mark, the declared charset, or the bytes", () => {
  const text = "Olá, São João";
  const utf16 = Buffer.from(`\ufeff${text}`, "utf16le");
  const latin1 = Buffer.from(text, "latin1");
  assert.equal(decodeText(Buffer.from(text), "text/plain"), text);
  assert.equal(decodeText(utf16, "text/plain; charset=utf-8"), text, "the byte-order mark wins");
  assert.equal(decodeText(Buffer.from(utf16).swap16(), "text/plain"), text);
  assert.equal(decodeText(latin1, "text/plain; charset=ISO-8859-1"), text);
  assert.equal(decodeText(latin1, "text/plain"), text);
  assert.equal(decodeText(latin1, "text/plain; charset=unheard-of"), text);
  assert.equal(decodeText(Buffer.from([0xcf, 0xf0, 0xe8]), 'text/csv;charset="windows-1251"'), "При");
  assert.equal(decodeText(Buffer.from("até").subarray(0, -1), "text/plain"), "at", "a truncated character is dropped");
});
