import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { findServerDirectory, readSecrets, serverLayout } from "../../../node/server/directory/server-directory.ts";
import { copyPath } from "../../../node/server/directory/spare-files.ts";
import {
  lockServerDirectory,
  repairServerFiles,
  writeServerDirectory,
} from "../../../node/server/directory/write-directory.ts";
import { temporaryFolder } from "../../storage/blobs/builders.ts";
import { systemError } from "../../storage/spy-disk.ts";

type Change = (text: string) => string;
const flip: Change = (text) => text.replace("1", "3");
const zero: Change = (text) => "\0".repeat(text.length);
const cut: Change = (text) => text.slice(0, 7);

function change(path: string, how: Change, laterSeconds = 0): string {
  const seconds = fs.statSync(path).mtimeMs / 1000 + laterSeconds;
  const text = how(fs.readFileSync(path, "utf8"));
  fs.writeFileSync(path, text);
  fs.utimesSync(path, seconds, seconds);
  return text;
}

async function stored(t: TestContext) {
  const { path, remove } = await temporaryFolder();
  t.after(remove);
  const layout = serverLayout(path);
  await (await lockServerDirectory(layout)).release();
  const manifest = { cluster: "c", nodeId: "n1", machine: "m", peerPort: 1, needsRootKey: false, disks: [] };
  await writeServerDirectory({ layout, manifest, secrets: { A: "secret1", B: "other" } });
  const repair = async (...repaired: readonly string[]) =>
    assert.deepEqual(await repairServerFiles(layout), { repaired, warnings: [] });
  return { layout, repair, copies: () => fs.readdirSync(layout.lock).filter((name) => name.includes("secrets")) };
}

test("Spares: a damaged file is read from its spare, then replaced and kept; a damaged spare is renewed", async (t) => {
  const { layout, repair } = await stored(t);
  const before = findServerDirectory(layout.root);
  for (const path of [layout.manifest, layout.secrets]) {
    const [text, spare] = [fs.readFileSync(path, "utf8"), copyPath(path, "spare")];
    change(spare, flip);
    await repair(spare);
    for (const [how, laterSeconds] of [
      [zero, 9],
      [cut, 9],
      [flip, 0],
      [() => "", 0],
    ] as const) {
      const damaged = change(path, how, laterSeconds);
      assert.deepEqual(findServerDirectory(layout.root), before);
      await repair(path);
      assert.equal(fs.readFileSync(path, "utf8"), text);
      assert.equal(fs.readFileSync(copyPath(path, "damaged"), "utf8"), damaged);
    }
    const { ino, mode } = fs.statSync(spare);
    await repair();
    assert.deepEqual([fs.statSync(spare).ino, mode & 0o77, fs.statSync(path).mode & 0o77], [ino, 0, 0]);
  }
});

test("Spares: a file in a bad sector is replaced", async (t) => {
  const { layout, repair } = await stored(t);
  const [{ ino }, read] = [fs.statSync(layout.secrets), fs.readFileSync];
  const { mock } = t.mock.method(fs, "readFileSync", (...args: Parameters<typeof read>) => {
    if (args[0] === layout.secrets && fs.statSync(layout.secrets).ino === ino) throw systemError("EIO");
    return read(...args);
  });
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });

  await repair(layout.secrets);

  assert.match(fs.readFileSync(layout.secrets, "utf8"), /secret1/);
});

for (const [name, how] of Object.entries({ "are emptied": () => "", "differ in one bit": flip }))
  test(`Spares: secrets that ${name} are repaired, whatever their time`, async (t) => {
    const { layout, repair } = await stored(t);
    change(layout.secrets, how, 9);
    await repair(layout.secrets);
    assert.match(fs.readFileSync(layout.secrets, "utf8"), /secret1/);
  });

const supplied = { A: "secret1", B: "newer" };

test("Spares: emptied secrets that the environment has are in no copy, not even that of an earlier repair", async (t) => {
  const { layout, repair, copies } = await stored(t);
  change(layout.secrets, flip);
  await repair(layout.secrets);
  change(layout.secrets, () => "", 9);

  assert.deepEqual(findServerDirectory(layout.root, supplied)?.secrets, {});
  assert.deepEqual(await repairServerFiles(layout, { supplied }), { repaired: [], warnings: [] });

  assert.deepEqual(copies(), ["spare-secrets.env"]);
  assert.deepEqual({ ...readSecrets(layout) }, {});
});

for (const [name, how, laterSeconds, variables] of [
  ["emptied, and the environment lacks one", () => "", 9, { A: "secret1" }],
  ["emptied without a new time", () => "", 0, supplied],
  ["zeroed", zero, 9, supplied],
  ["cut", cut, 9, supplied],
] as const)
  test(`Spares: despite the environment, secrets are repaired if they are ${name}`, async (t) => {
    const { layout } = await stored(t);
    change(layout.secrets, how, laterSeconds);
    assert.deepEqual((await repairServerFiles(layout, { supplied: variables })).repaired, [layout.secrets]);
    assert.equal(fs.readFileSync(layout.secrets, "utf8"), "A=secret1\nB=other\n");
  });

test("Spares: a running server warns of emptied secrets, and a start that lacks them repairs them", async (t) => {
  const { layout, repair } = await stored(t);
  change(layout.secrets, () => "", 9);
  assert.match((await repairServerFiles(layout, { isRunning: true })).warnings.join(), /is empty.*restart/);
  assert.equal(readSecrets(layout)["A"], "secret1");
  await repair(layout.secrets);
});

test("Spares: an edit stays, even of one character, and what it removed is in no copy", async (t) => {
  const { layout, repair, copies } = await stored(t);
  change(layout.manifest, flip, 9);
  for (const edited of ["A=secret2\nB=other\n", "A=secret2\n", "A=secret2", "# moved\n"]) {
    change(layout.secrets, () => edited, 9);
    await repair();
    assert.deepEqual(copies(), ["spare-secrets.env"]);
    change(layout.secrets, () => zero("a page"));
    await repair(layout.secrets);
    assert.equal(fs.readFileSync(layout.secrets, "utf8"), edited);
  }
});

test("Spares: an edit with a mistake is refused, not undone", async (t) => {
  const { layout, repair } = await stored(t);
  change(layout.manifest, (text) => text.replace('"m"', "m2"), 9);
  await repair();
  assert.throws(() => findServerDirectory(layout.root), /is not JSON/);
});

test("Spares: secrets that were deleted, or are kept elsewhere, have no copy", async (t) => {
  const { layout, repair, copies } = await stored(t);
  const elsewhere = join(layout.root, "elsewhere");
  fs.renameSync(layout.secrets, elsewhere);
  assert.deepEqual(readSecrets(layout), {});
  await repair();
  assert.deepEqual(copies(), []);
  fs.symlinkSync(elsewhere, layout.secrets);
  await repair();
  assert.deepEqual(copies(), []);
});
