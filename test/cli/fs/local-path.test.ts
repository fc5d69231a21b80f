import assert from "node:assert/strict";
import { win32 } from "node:path";
import { test } from "node:test";
import { localPath } from "../../../cli/fs/local-path.ts";

const here = "C:\\Users\\ann\\photos";
const refused = { exitReason: "failed", message: /is not a valid local file name/ };

test("Names: on Windows, no name can escape the folder or refer to a device", () => {
  const elsewhere = [
    "..\\..\\x",
    "a/..\\..\\..\\x",
    "\\x",
    "C:\\x",
    "C:x",
    "a/D:/x",
    "\\\\server\\share\\x",
    "a.txt:stream",
  ];
  const devices = ["CON", "con", "a/nul", "NUL.txt", "com1", "LPT¹.log", "aux .txt", "CONIN$", "prn/x"];
  const changed = ["a.", "a ", "a./b", "a /b", "what?", "a*", 'a"b', "a<b", "a|b", "a\nb"];
  for (const place of [...elsewhere, ...devices, ...changed])
    assert.throws(() => localPath(place, place, "win32"), refused, place);
  for (const place of ["a/b.txt", "console.log", "com10", "nullable", "a b/c.d", ".profile", "é/ü"]) {
    const path = win32.resolve(here, localPath(place, place, "win32"));
    assert.equal(path, `${here}\\${place.replaceAll("/", "\\")}`);
  }
});

test("Names: on other systems, only names that escape the folder are refused, and a leading / stays inside it", () => {
  for (const place of ["..", "../x", "a/../../x", "."]) assert.throws(() => localPath(place, place, "linux"), refused);
  for (const place of ["..\\x", "C:x", "con", "a.", "a?"]) assert.equal(localPath(place, place, "linux"), place);
  assert.equal(localPath("b//etc/x", "/etc/x", "linux"), "etc/x");
});
