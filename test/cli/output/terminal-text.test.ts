import assert from "node:assert/strict";
import { test } from "node:test";
import { Output } from "../../../cli/output/output.ts";
import { sanitize, styled } from "../../../cli/output/terminal-text.ts";
import { english } from "../../../cli/texts/english.ts";

const terminal = { isTTY: true } as NodeJS.WriteStream;
const pipe = { isTTY: false } as NodeJS.WriteStream;

test("Printed text: untrusted text cannot set colours or the title, forge a line, or reverse the writing direction", () => {
  assert.equal(
    sanitize("a\u001b[31m\u001b]0;title\u0007\r\nerror: b\u009b2J", terminal),
    "a\\u001b[31m\\u001b]0;title\\u0007\\u000d\\u000aerror: b\\u009b2J",
  );
  assert.equal(sanitize("invoice\u202egnp.exe", terminal), "invoice\\u202egnp.exe");
  assert.equal(sanitize("invoice\u202egnp.exe", pipe), "invoice\u202egnp.exe", "a program gets the name as it is");
  assert.equal(sanitize("Ação 日本語 👩‍💻 فارسی‌ها", terminal), "Ação 日本語 👩‍💻 فارسی‌ها");
});

test("Printed text: only the program's own styles are kept", (t) => {
  t.mock.property(process, "env", { FORCE_COLOR: "1" });
  const text = styled(["red", "bold"], "mine \u001b[32mtheirs", process.stdout);
  assert.equal(
    sanitize(["first", text], terminal),
    "first\n\u001b[31m\u001b[1mmine \\u001b[32mtheirs\u001b[22m\u001b[39m",
  );
});

test("Printed text: a table keeps its colours and shows no escaped control codes", async (t) => {
  t.mock.property(process, "env", { FORCE_COLOR: "1" });
  const output = new Output({ texts: english, isJson: false, isQuiet: false });
  const lines = await output.table(["state", "node"], [[output.styled("green", "up"), "n1"]]);
  assert.equal(
    sanitize(lines, terminal),
    "\u001b[2mstate\u001b[22m  \u001b[2mnode\u001b[22m\n\u001b[32mup\u001b[39m     n1",
  );
});
