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
  for (const name of [...elsewhere, ...devices, ...changed])
    assert.throws(() => localPath(name, name, "win32"), refused, name);
  for (const name of ["a/b.txt", "console.log", "com10", "nullable", "a b/c.d", ".profile", "é/ü"]) {
    const path = win32.resolve(here, localPath(name, name, "win32"));
    assert.equal(path, `${here}\\${name.replaceAll("/", "\\")}`);
  }
});

test("Names: on other systems, only names that escape the folder are refused, and a leading / stays inside it", () => {
  for (const name of ["..", "../x", "a/../../x", "."]) assert.throws(() => localPath(name, name, "linux"), refused);
  for (const name of ["..\\x", "C:x", "con", "a.", "a?"]) assert.equal(localPath(name, name, "linux"), name);
  assert.equal(localPath("b//etc/x", "/etc/x", "linux"), "etc/x");
});
