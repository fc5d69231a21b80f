import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readEnvironmentFile, readJsonFile } from "../../node/config/settings-file.ts";
import { temporaryFolder } from "../support/serve.ts";

function saved(t: TestContext, bytes: string | Uint8Array): string {
  const path = join(temporaryFolder(t), "settings");
  writeFileSync(path, bytes);
  return path;
}

const marked = (bytes: Buffer, ...mark: number[]) => Buffer.concat([Buffer.from(mark), bytes]);

test("Settings: a file is parsed the same with a byte-order mark, with any line endings, and with comments", (t) => {
  const text = '{\r\n  "cluster": "São João // 2",\r\n  "nodes": ["a,]", "b"]\r\n}\r\n';
  const forms = {
    plain: text,
    "byte-order mark": marked(Buffer.from(text), 0xef, 0xbb, 0xbf),
    "line ends of old": text.replaceAll("\r\n", "\r"),
    comments: text.replace("{", "/* of\n ours, */ { // here: }").replace('"b"', '"b", // last\n'),
    "blanks of a web page": text.replaceAll("  ", "\u00a0 "),
  };
  for (const [form, bytes] of Object.entries(forms))
    assert.deepEqual(readJsonFile(saved(t, bytes)), { cluster: "São João // 2", nodes: ["a,]", "b"] }, form);
});

test("Settings: an unparsable or wrongly encoded file is refused with the cause and the line", (t) => {
  const refused = (bytes: string | Uint8Array, message: RegExp) =>
    assert.throws(() => readJsonFile(saved(t, bytes)), { code: "config-invalid", message });
  const text = '{ "cluster": "São João" }';
  for (const bytes of [
    Buffer.from(text, "latin1"),
    Buffer.from(`\ufeff${text}`, "utf16le"),
    Buffer.from("{}", "utf16le"),
  ])
    refused(bytes, /settings is not UTF-8 text: save it as UTF-8$/);
  refused(" \n", /it is empty$/);
  refused('{\n"secret": hunter22 }', /is not JSON: unexpected text at line 2, column 11$/);
  refused('{\n  // a comment\n  "a" 1 }', /line 3 column 7/);
});

test("Settings: environment files are parsed as Node parses them", (t) => {
  const text = "# secrets\r\nexport A='one two' \r\n B = three\t# and why\r\n";
  const path = saved(t, marked(Buffer.from(text), 0xef, 0xbb, 0xbf));
  assert.deepEqual({ ...readEnvironmentFile(path) }, { A: "one two", B: "three" });
});

test("Settings: a secret is never truncated at a #", (t) => {
  const path = saved(t, "# ours\nA=of-two#parts\n");
  assert.throws(() => readEnvironmentFile(path), {
    code: "config-invalid",
    message: /, line 2: .* # must be in quotes$/,
  });
  const quoted = saved(t, "A='of-two#parts'\nB=b #2#\nC=#3\n#D=d#4\nE=\"e#5\"");
  assert.deepEqual({ ...readEnvironmentFile(quoted) }, { A: "of-two#parts", B: "b", C: "", E: "e#5" });
});

function repeatsIn(path: string, read: typeof readJsonFile): readonly string[] {
  const found: string[] = [];
  read(path, ({ name, earlierLine, line }) => found.push(`${name} ${earlierLine} ${line}`));
  return found;
}

test("Settings: a field is repeated only within one object, and not in a comment or a string", (t) => {
  const lines = [
    '{ "s3": { "url": "}" }, /* "s3": 1,',
    '*/ "nodes": [{ "id": 1 }, { "id": 2,',
    '"id": 3 }], "url": "\\"s3\\":",',
    '"s\\u0033": {},',
    '"s3": {} }',
  ];
  for (const end of ["\n", "\r\n", "\r"])
    assert.deepEqual(repeatsIn(saved(t, lines.join(end)), readJsonFile), ["id 2 3", "s3 1 4", "s3 4 5"]);
});

test("Settings: a variable is not repeated by a comment or a quoted value, and those of other programs may be", (t) => {
  const text = 'MINIO_A=1\n#MINIO_A=2\nB="x\nMINIO_A=3\n"\nB=\n\n export MINIO_A = 4\n';
  assert.deepEqual(repeatsIn(saved(t, text), readEnvironmentFile), ["MINIO_A 1 8"]);
});
