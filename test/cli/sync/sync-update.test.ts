/** Tests what `sync` does with a file that is newer at the destination, by default, with `--update` and with `--force`. */

import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { environmentOf, runCommand } from "../../support/run-deposito.ts";
import { contentOf, longAgo, startInFolder, write } from "../support/folders.ts";

const later = new Date("2021-01-01T00:00:00.123Z");
const dated = (time: Date) => ({ sourceModifiedAt: time.toISOString() });

test("Sync: --update keeps the newer file of each side, and copies one of equal time and another size", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  const here = join(folder, "here");
  write(here, { theirs: "old", undated: "old", equal: "longer", touched: "same" });
  await sync("./here", "x/");
  write(here, { mine: "new" }, later);
  await client.put("x/mine", "old", dated(longAgo));
  await client.put("x/theirs", "new", dated(later));
  await client.put("x/undated", "new");
  await client.put("x/equal", "short", dated(longAgo));
  await client.put("x/touched", "same", dated(later));

  assert.deepEqual((await sync("x/", "./here", "-u", "-n")).lines.sort(), [
    "would copy  here/equal",
    "would copy  here/theirs",
    "would copy  here/undated",
    "would keep newer  here/mine",
  ]);
  const up = await sync("./here", "x/", "--update");
  assert.deepEqual([up.code, up.stderr], [0, "2 files copied, 1 unchanged, 2 newer at the destination\n"]);
  assert.equal((await client.stat("x/touched")).sourceModifiedAt, later.toISOString());

  write(here, { mine: "newest", extra: "" }, new Date("2022-01-01T00:00:00Z"));
  const down = await sync("x/", "./here", "--update", "--delete");
  assert.deepEqual([down.code, down.lines.includes("kept newer  here/mine")], [0, true]);
  assert.deepEqual(contentOf(here), {
    equal: "longer",
    mine: "newest",
    theirs: "new",
    touched: "same",
    undated: "new",
  });
});

test("Sync: a newer file stays and fails the run, also a dry one, unless --force replaces it", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  write(folder, { "here/theirs": "old", "here/touched": "same" });
  write(folder, { "here/mine": "new" }, later);
  await client.put("x/mine", "old", dated(longAgo));
  await client.put("x/theirs", "new");
  await client.put("x/touched", "same");
  const refused = async (...args: string[]) => {
    const { code, stderr } = await sync(...args);
    return [code, stderr.match(/\S+(?= is newer than the file that would replace it)/g)];
  };
  assert.deepEqual(await refused("x/", "./here", "-n"), [5, ["here/mine"]]);
  assert.deepEqual(await refused("./here", "x/", "-n"), [5, ["x/theirs"]]);
  assert.deepEqual(await refused("./here", "x/"), [5, ["x/theirs"]]);
  assert.equal(await (await client.get("x/mine")).text(), "new", "the others are copied");
  assert.equal(await (await client.get("x/theirs")).text(), "new");
  assert.deepEqual(await refused("./here", "x/", "--force"), [0, null]);

  write(folder, { "here/theirs": "edit" }, later);
  assert.deepEqual(await refused("x/", "./here"), [5, ["here/theirs"]]);
  assert.equal(contentOf(folder)["here/theirs"], "edit");
  assert.deepEqual(await refused("x/", "./here", "--force"), [0, null]);
  assert.equal(contentOf(folder)["here/theirs"], "old");
});

test("Sync: on a disk with coarse times, --update keeps a file that is newer by less than a tick", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  write(folder, { "stick/copy": "same", "stick/edited": "old" }, new Date("2020-01-01T10:00:00Z"));
  await client.put("x/copy", "same", dated(new Date("2020-01-01T10:00:01.123Z")));
  await client.put("x/edited", "newer", dated(new Date("2020-01-01T10:00:01.123Z")));
  assert.deepEqual((await sync("./stick", "x/", "-u", "-c")).lines, ["kept newer  x/edited"]);
  assert.equal(statSync(join(folder, "stick/edited")).size, 3);
});

for (const [from, to] of [
  ["./here", "x/"],
  ["x/", "./here"],
] as const)
  test(`Sync: a run from ${from} keeps files that are edited or created after the comparison`, async (t) => {
    const { api, folder, client } = await startInFolder(t);
    const isUpload = to === "x/";
    const putThere = async (text: string, time: Date, ...names: string[]) => {
      for (const name of names) await client.put(`x/${name}`, text, dated(time));
    };
    const putHere = async (text: string, time: Date, ...names: string[]) => {
      for (const name of names) write(folder, { [`here/${name}`]: text }, time);
    };
    const [putSource, putDestination] = isUpload ? [putHere, putThere] : [putThere, putHere];
    await putSource("source", later, "edited", "created");
    await putDestination("old", longAgo, "edited");
    // The listing of the cluster is the last thing that a sync reads before it compares.
    let edit: Promise<void> | undefined;
    const proxy = createServer((incoming, outgoing) => {
      const { method, url: path, headers } = incoming;
      const forwarded = request({ host: "127.0.0.1", port: api.port, method, path, headers }, (answer) => {
        if (path?.startsWith("/v1/records?")) edit ??= putDestination("an edit", new Date(), "edited", "created");
        void Promise.resolve(edit).then(() =>
          answer.pipe(outgoing.writeHead(answer.statusCode ?? 500, answer.headers)),
        );
      });
      incoming.pipe(forwarded);
    });
    const environment = environmentOf([`http://127.0.0.1:${await listenOnFreePort(proxy)}`], api.client);
    const { code, stderr } = await runCommand(["sync", from, to], environment, { folder });
    assert.equal(stderr.match(/changed during the sync/g)?.length, 2, stderr);
    assert.notEqual(code, 0);
    for (const name of ["edited", "created"]) {
      const size = isUpload ? (await client.stat(`x/${name}`)).size : statSync(join(folder, "here", name)).size;
      assert.equal(size, "an edit".length);
    }
  });

test("Sync: --update keeps an edit after the folder of a file without its own time is moved", async (t) => {
  const { folder, sync, client } = await startInFolder(t);
  const here = join(folder, "here");
  const { updatedAt } = await client.put("docs/a", "old");
  await client.put("docs/dated", "old", dated(longAgo));
  await sync("docs/", "./here");
  write(here, { a: "edited" }, new Date(Date.parse(updatedAt) + 1));
  await client.move("docs/a", "drafts/a");
  const moved = await client.move("drafts/a", "papers/a");
  await client.move("docs/dated", "papers/dated");

  assert.deepEqual((await sync("papers/", "./here", "--update")).lines, ["kept newer  here/a"]);
  assert.deepEqual(contentOf(here), { a: "edited", dated: "old" });
  assert.deepEqual([moved.sourceModifiedAt, moved.modifiedAt], [updatedAt, undefined]);
  assert.equal((await client.put("papers/a", "new")).sourceModifiedAt, undefined);
});
