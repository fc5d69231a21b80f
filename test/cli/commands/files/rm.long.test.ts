import assert from "node:assert/strict";
import { test } from "node:test";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";
import { setLegalHold, startCliUser } from "../../support/cli-user.ts";

/** A client that keeps versions. Each of `deleted` was deposited and removed. */
async function startWithDeleted(...deleted: readonly string[]) {
  const user = await startCliUser();
  const { client } = user;
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  for (const name of deleted) {
    await client.put(name, "deleted");
    await client.remove(name);
  }
  return { ...user, versions: async () => (await Array.fromAsync(client.versions.list())).map(({ name }) => name) };
}

test("rm: -r --forever deletes the versions of files that were deleted earlier, but not of one that was moved away", async () => {
  const { client, run, versions } = await startWithDeleted("docs", "docs/gone", "docs/gone", "docs2/gone");
  for (const name of ["docs/here", "docs/moved"]) for (const text of ["one", "two"]) await client.put(name, text);
  await client.move("docs/moved", "elsewhere");
  const { code, stdout, stderr } = await run(["rm", "-rf", "--forever", "docs"]);
  assert.deepEqual([code, await versions()], [0, ["docs/moved", "docs2/gone"]], stderr);
  assert.doesNotMatch(stdout, /docs\/moved/);
  assert.match(stderr, /deposito purge docs\/ --left-behind/);
  assert.deepEqual(
    (await Array.fromAsync(client.list())).map(({ name }) => name),
    ["elsewhere"],
  );
});

test("rm: -r --forever of a folder that has only noncurrent versions requires a confirmation, which counts them", async () => {
  const { run, versions } = await startWithDeleted("docs/a", "docs/b");
  for (const name of ["docs", "docs/"]) {
    const { code, stderr } = await run(["rm", "-r", "--forever", name]);
    assert.deepEqual([code, await versions()], [2, ["docs/a", "docs/b"]], stderr);
    assert.match(stderr, /2 earlier versions would be deleted permanently/);
  }
  assert.deepEqual([(await run(["rm", "-rf", "--forever", "docs/"])).code, await versions()], [0, []]);
  assert.equal((await run(["rm", "-r", "--forever", "docs/"])).code, 3);
});

test("rm: --forever --if-match keeps the versions of a file that does not match", async () => {
  const { run, versions } = await startWithDeleted("docs/a");
  assert.notEqual((await run(["rm", "--forever", "--if-match", "other", "docs/a"])).code, 0);
  await run(["rm", "-rf", "--forever", "--if-match", "other", "docs/"]);
  assert.deepEqual(await versions(), ["docs/a"]);
});

test("rm: -r --forever names the locked versions that it keeps, with one purge", async () => {
  const user = await startWithDeleted("docs/gone");
  const { api, client, run, versions } = user;
  for (const name of ["docs/here", "docs/held"]) for (const text of ["one", "two"]) await client.put(name, text);
  await setLegalHold(user, "docs/held");
  const remove = () => assert.fail("no file is purged on its own");
  api.service.versions = { ...api.service.versions, remove };
  const { code, stdout, stderr } = await run(["rm", "-rf", "--forever", "docs/"]);
  assert.deepEqual([code, await versions()], [4, ["docs/held"]], stderr);
  assert.match(stderr, /^error: version \d+ of docs\/held was not removed: it is under legal hold\n$/);
  assert.deepEqual(stdout.match(/docs\/\w+/g), ["docs/held", "docs/here", "docs/gone"]);
});

test("rm: -r --forever keeps the history of a file that was replaced concurrently", async () => {
  const { api, client, run, versions } = await startWithDeleted("docs/gone");
  for (const name of ["docs/busy", "docs/here"]) await client.put(name, "one");
  const changeBatch = api.service.changeBatch.bind(api.service);
  api.service.changeBatch = async (...args) => {
    await client.put("docs/busy", "two");
    return await changeBatch(...args);
  };
  assert.deepEqual([(await run(["rm", "-rf", "--forever", "docs/"])).code, await versions()], [5, ["docs/busy"]]);
});

for (const form of ["--if-match ETAG docs/here", "docs/here", "docs/gone", "-rf docs/"])
  test(`rm: --forever ${form} keeps a version that is written and deleted just before the purge arrives`, async () => {
    const { api, client, run } = await startWithDeleted("docs/gone");
    await client.put("docs/here", "one");
    const { versions } = api.service;
    const arrive = async (name: string) => {
      await client.put(name, "unseen text");
      await client.remove(name);
    };
    api.service.versions = {
      ...versions,
      remove: (request) => arrive(request.name).then(() => versions.remove(request)),
      purgeFolder: (request) => arrive("docs/here").then(() => versions.purgeFolder(request)),
    };
    const { etag } = await client.stat("docs/here");
    const { code, stderr } = await run(["rm", "--forever", ...form.replace("ETAG", etag).split(" ")]);
    const sizes = await Array.fromAsync(client.versions.list(), ({ size }) => size);
    const other = form.includes("here") ? ["deleted".length] : [];
    assert.deepEqual([code, sizes], [0, [...other, "unseen text".length]], stderr);
  });

test("Purge: upTo keeps newer versions, and counts the locked ones among the rest", async () => {
  const user = await startWithDeleted("docs/a", "docs/b");
  const { client, versions } = user;
  await client.put("docs/a", "held");
  await setLegalHold(user, "docs/a");
  const { version: upTo } = await client.put("docs/a", "seen");
  for (const text of ["newer", "current"]) await client.put("docs/a", text);
  assert.deepEqual(await client.versions.purge({ prefix: "docs/", upTo }), { versions: 3, bytes: 18, locked: 1 });
  assert.deepEqual(await versions(), ["docs/a", "docs/a"]);
  await assert.rejects(client.versions.remove("docs/a", { upTo, version: upTo }), { slug: "invalid-query" });
});

for (const target of ["unkept/a", "-rf unkept/"])
  test(`rm: --forever ${target} deletes the versions under a file's earlier name, also if its present folder has no trash`, async () => {
    const { client, run, versions } = await startWithDeleted();
    await client.rules.set({ folder: "unkept/", keepVersionsDays: 0 });
    for (const text of ["draft", "final"]) await client.put("docs/a", text);
    await client.move("docs/a", "unkept/a");
    assert.deepEqual([(await run(["rm", "--forever", ...target.split(" ")])).code, await versions()], [0, []]);
  });

test("rm: --forever spares the file that a move replaced, after the moved file has left that name again", async () => {
  const { client, run, versions } = await startWithDeleted();
  await client.put("docs/a", "original");
  await client.put("docs/b", "other");
  await client.move("docs/b", "docs/a");
  await client.put("docs/a", "edited");
  await client.move("docs/a", "docs/b");
  assert.deepEqual([(await run(["rm", "--forever", "docs/b"])).code, await versions()], [0, ["docs/a"]]);
});

test("rm: the question of -r --forever counts the versions that the purge takes, under whichever name", async () => {
  const { client, run, versions } = await startWithDeleted();
  for (const text of ["1", "2", "3"]) await client.put("m/f", text);
  await client.move("m/f", "n/f");
  await client.put("m/other", "1");
  assert.match(
    (await run(["rm", "-r", "--forever", "n/"])).stderr,
    /permanently deletes 1 file under n\/\s.*2 earlier versions would be deleted permanently/,
  );
  assert.doesNotMatch((await run(["rm", "-r", "--forever", "m/"])).stderr, /versions/);
  assert.deepEqual(await versions(), ["m/f", "m/f"]);
});

for (const keepVersionsDays of [7, 0])
  test(`rm: -r --forever purges the rest and names a file whose earlier name the user may not delete, with a trash of ${keepVersionsDays} days`, async () => {
    const { api, client, versions } = await startWithDeleted();
    await client.rules.set({ folder: "team/", keepVersionsDays });
    for (const name of ["drafts/x", "open/y"]) for (const text of ["1", "2"]) await client.put(name, text);
    await client.move("drafts/x", "team/x");
    await client.move("open/y", "team/y");
    const ann = { clientId: "ann", secret: "a long password" };
    const rights = [
      { prefix: "team/", actions: ["list", "get", "put", "delete"] },
      { prefix: "open/", actions: ["list", "get", "put", "delete"] },
      { prefix: "drafts/", actions: ["list", "get", "put"] },
    ] as const;
    await client.addUser({ name: ann.clientId, password: ann.secret, rights });
    const environment = environmentOf([`http://127.0.0.1:${api.port}`], ann);
    const { code, stderr } = await runCommand(["rm", "-rf", "--forever", "team/"], environment);
    assert.deepEqual([code, await versions()], [4, ["drafts/x", ...(keepVersionsDays > 0 ? ["team/x"] : [])]], stderr);
    assert.match(stderr, /^error: team\/x: .*drafts\/x/);
  });
