/** `npm run format`: formats the named files, or all files, in place. `npm run check` only verifies the format. */

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { documents, wrapText } from "./documents.ts";
import { readOptions } from "./options.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const named = readOptions("npm run format [-- FILE …]\n", { allowPositionals: true }).positionals;
const isDocument = (file: string) => file.endsWith(".md");

for (const file of named.length === 0 ? documents(root) : named.filter(isDocument)) {
  const path = join(root, file);
  writeFileSync(path, wrapText(readFileSync(path, "utf8")));
}
if (named.length === 0 || !named.every(isDocument)) {
  const files = named.filter((file) => !isDocument(file));
  const formatted = spawnSync(`${root}node_modules/.bin/biome`, ["check", "--write", ...files], {
    cwd: root,
    stdio: "inherit",
  });
  process.exitCode = formatted.status ?? 1;
}
