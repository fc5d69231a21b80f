/**
 * `npm run release`: builds the npm packages, the Linux archives and their checksums into release/. It publishes
 * nothing, but prints the commands that do.
 */

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { version } from "../node/base/version.ts";
import { architectures, makeArchive } from "./archive.ts";
import { exitWithUsage, readOptions } from "./options.ts";
import { packBoth, run } from "./packages.ts";

const usage = `npm run release: builds the release files into release/, and prints how to publish them
  --draft              builds even with uncommitted changes, no changelog entry or missing tests, for local use
  --architecture NAME  builds only the archive for ${architectures.join(" or ")}
`;
const { values } = readOptions(usage, {
  options: { draft: { type: "boolean", default: false }, architecture: { type: "string" } },
});
const chosen = architectures.filter((each) => each === (values.architecture ?? each));
if (chosen.length === 0) exitWithUsage(usage, `There is no archive for the architecture "${values.architecture}".`);
const root = fileURLToPath(new URL("..", import.meta.url));

const blockers = values.draft ? [] : findBlockers();
if (blockers.length > 0) {
  process.stderr.write(`${blockers.join("\n")}\nUse -- --draft to build anyway.\n`);
  process.exit(1);
}

const folder = join(root, "release");
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder);
const { deposito, client } = packBoth(root, folder);
const archives = chosen.map((architecture) => makeArchive(root, deposito, architecture, folder));
const sums = [deposito, client, ...archives].map((file) => {
  const bytes = readFileSync(file);
  print(`release/${basename(file)}, ${(bytes.length / 1e6).toFixed(1)} MB`);
  return `${createHash("sha256").update(bytes).digest("hex")}  ${basename(file)}\n`;
});
writeFileSync(join(folder, "SHA256SUMS"), sums.join(""));
print("release/SHA256SUMS");

if (!values.draft)
  print(`
Nothing is published yet. Run these commands. For the tag, .github/workflows/release.yml publishes the container image
and the archives.

  git tag v${version} && git push origin v${version}
  npm publish ./release/${basename(client)}
  npm publish ./release/${basename(deposito)}`);

function findBlockers(): readonly string[] {
  const found: string[] = [];
  const changes = run(root, "git", "status", "--porcelain", "--untracked-files=normal");
  if (changes !== "") found.push(`Commit these changes first:\n${changes.trimEnd()}`);
  const missing = run(root, join(root, ".ci", "run"), "--list", "missing")
    .trim()
    .replaceAll("\n", ", ");
  if (missing !== "") found.push(`This commit has not passed these parts of the tests: ${missing}. Run .ci/run --all.`);
  const hasEntry = readFileSync(join(root, "CHANGELOG.md"), "utf8").includes(`\n## ${version} (`);
  if (!hasEntry) found.push(`CHANGELOG.md has no "## ${version} (DATE)" for the version in package.json.`);
  return found;
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
