import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { findLocalFiles } from "../../../cli/fs/local-files.ts";
import { lacks, lacksLinux } from "../../support/needs.ts";
import { runShell } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

/** Creates a folder with these files and symbolic links. `links` maps each link to its target. */
function folderWith(t: TestContext, files: readonly string[], links: Readonly<Record<string, string>> = {}): string {
  const folder = temporaryFolder(t);
  for (const name of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), name);
  }
  for (const [link, target] of Object.entries(links)) symlinkSync(target, join(folder, link));
  return folder;
}

test("Local files: links are followed inside the folder, never in a loop, and outside it only with --copy-links", async (t) => {
  const folder = folderWith(t, ["photos/a/1", "photos/b/2", "other/3"], {
    "photos/a/to-b": "../b",
    "photos/b/to-a": "../a",
    "photos/here": ".",
    "photos/up": "..",
    "photos/other": "../other",
    "photos/nowhere": "missing",
  });
  const found = async (copyLinks: boolean) => {
    const skipped: string[] = [];
    const onSkipped = (error: unknown) => skipped.push((error as Error).message.replaceAll(`${folder}/`, ""));
    const files = await findLocalFiles([join(folder, "photos")], {}, { copyLinks, onSkipped });
    return { names: files.map(({ name }) => name), skipped };
  };
  const inside = await found(false);
  assert.deepEqual(inside.names, ["photos/a/1", "photos/a/to-b/2", "photos/b/2", "photos/b/to-a/1"]);
  assert.deepEqual(inside.skipped, [
    "photos/a/to-b/to-a is a link loop: it points to its ancestor photos/a",
    "photos/b/to-a/to-b is a link loop: it points to its ancestor photos/b",
    "photos/here is a link loop: it points to its ancestor photos",
    "photos/nowhere is a link to missing, which does not exist",
    "photos/other points outside photos",
    "photos/up points outside photos",
  ]);
  const all = await found(true);
  assert.ok(all.names.includes("photos/other/3"));
  assert.ok(all.names.includes("photos/up/other/3"));
});

test("Local files: a search can be interrupted at any time", async (t) => {
  const folder = folderWith(t, ["a", "b"]);
  const search = { signal: AbortSignal.abort() };
  await assert.rejects(findLocalFiles([folder], {}, search), { name: "AbortError" });
});

describe("Command line: unusual local files", async () => {
  const { client, environment, run } = await startCliUser();

  test("a skipped file is reported and sets the exit code, and the rest of the folder is deposited", async (t) => {
    const folder = folderWith(t, ["site/index.html"], { "site/self": "." });
    const { code, stdout, stderr } = await run(["put", "site"], { folder });
    assert.equal(code, 1, stderr);
    assert.match(stdout, /^created {2}site\/index\.html /);
    assert.match(stderr, /^error: site\/self is a link loop: it points to its ancestor site/);
  });

  test("a name that is not valid UTF-8 is reported, alone and inside a folder", {
    skip: lacksLinux("file names that are not UTF-8") || lacks("bash"),
  }, async (t) => {
    const folder = folderWith(t, ["old/b"]);
    execFileSync("bash", ["-c", `echo x > $'old/caf\\xe9'`], { cwd: folder });
    const inFolder = await run(["put", "old"], { folder });
    assert.equal(inFolder.code, 1);
    assert.match(inFolder.stderr, /^error: the name of old\/caf\ufffd is not valid UTF-8.*\nhint: .*--name/);
    const alone = await runShell(`deposito put $'old/caf\\xe9'`, environment, { folder });
    assert.deepEqual([alone.code, /is not valid UTF-8/.test(alone.stderr)], [1, true]);
  });

  test("an empty folder is reported, but is not a failure", async (t) => {
    const folder = temporaryFolder(t);
    mkdirSync(join(folder, "empty"));
    const ran = await run(["put", "empty"], { folder });
    assert.deepEqual(ran, { code: 0, stdout: "", stderr: "there are no files in empty\n" });
  });

  test("if the output file cannot be created, the error names that file and not the temporary one", {
    skip: lacksLinux("/proc"),
  }, async () => {
    await client.put("a", "a");
    const { code, stderr } = await run(["get", "a", "--output", "/proc/a"]);
    assert.notEqual(code, 0);
    assert.match(stderr, /^error: .*\/proc\/a\b/);
    assert.doesNotMatch(stderr, /\.part/);
  });
});
