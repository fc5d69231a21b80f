import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { documents, wrapText } from "../scripts/documents.ts";
import { filesOfManual } from "./manual/script.ts";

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

const read = (file: string) => readFileSync(join(root, file), "utf8");

/** Every file whose text can reach a user: pages, examples, and the sources of messages and of the console. */
const shownFiles = globSync(
  [
    "*.md",
    "Dockerfile",
    "{docs,cli,client,console,node,scripts,cluster-config}/**/*.{md,ts,tsx,mjs,yaml,txt,sh,service}",
  ],
  { cwd: root },
);

// Nothing is published, so a stranger could take any of these names.
const fetchesByName = [
  /\b(?:npx|bunx|(?:npm|pnpm|yarn|bun)\s+(?:i|install|add|exec|dlx))\s+(?:[\w@=-]+\s+)*@?deposito(?![\w.*-]*\.tgz)/,
  /\b(?:docker|podman)\s+pull\s+deposito/,
  /\b(?:ghcr\.io|docker\.io|quay\.io|unpkg\.com|esm\.sh|jsdelivr\.net)\/\S*deposito/,
  /\bhelm\s+(?:repo\s+add\s+deposito|(?:install|upgrade|pull)\b.*\s(?:oci:\S*|[\w-]+)\/deposito\s)/,
];

test("Documents: no page, example or message fetches our package, image or chart from a public registry", () => {
  const found = shownFiles.flatMap((file) => {
    const text = read(file);
    return fetchesByName.flatMap((pattern) => pattern.exec(text) ?? []).map((command) => `${file}: ${command}`);
  });
  assert.deepEqual(found, []);
});

test("Documents: every page or example that runs our image says how to build it", () => {
  const runsImage = /(?:image|repository): deposito\b|newTag:|docker run .* deposito\b|^helm install/m;
  // Its kustomization.yaml sets the image.
  const files = shownFiles.filter((file) => file !== "cluster-config/kubernetes/nodes.yaml");
  assert.deepEqual(
    files.filter((file) => runsImage.test(read(file)) && !read(file).includes("docker build")),
    [],
  );
});

test("Documents: pages for users link to no source file", () => {
  const forDevelopers = ["docs/internals/architecture.md", "docs/internals/contributing.md"];
  const pages = filesOfManual(root).filter((file) => !forDevelopers.includes(file));
  // Users copy the files in cluster-config/.
  const isForUsers = /\.md$|^docs\/|^cluster-config\/|^LICENSE$/;
  const found = pages.flatMap((file) =>
    (read(file).match(/(?<=\]\()(?!\w+:)[^)#]+/g) ?? [])
      .filter((path) => !isForUsers.test(join(dirname(file), path)))
      .map((path) => `${file}: ${path}`),
  );
  assert.deepEqual(found, []);
});

test("Documents: the README of the tests names every folder of test/", () => {
  const text = readFileSync(join(import.meta.dirname, "README.md"), "utf8");
  const folders = globSync("*/", { cwd: import.meta.dirname });
  assert.ok(folders.includes("raft"));
  assert.deepEqual(
    folders.filter((folder) => !text.includes(`\`${folder}/\``)),
    [],
  );
});
