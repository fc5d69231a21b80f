import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { documents, wrapText } from "../scripts/documents.ts";

const root = join(import.meta.dirname, "..");

test("Documents: all text is wrapped to the same width (run `npm run format` to fix)", () => {
  const others = documents(root).filter((file) => {
    const text = readFileSync(join(root, file), "utf8");
    return text !== wrapText(text);
  });
  assert.deepEqual(others, []);
});

test("Documents: paragraphs and list items are rewrapped; tables, code blocks and code spans are not broken", () => {
  const word = "replica ".repeat(14).trim();
  const table = `| ${word} ${word} |`;
  const code = `\`\`\`sh\n${word} ${word}\n\`\`\``;
  const before = `- ${word}\n  is \`one word here\`\n${table}\n\n${code}\n\nshort\nlines, \`code on\ntwo\``;
  const after = `- ${word} is\n  \`one word here\`\n${table}\n\n${code}\n\nshort lines, \`code on two\``;
  assert.equal(wrapText(before), after);
  assert.equal(wrapText(after), after);
});
