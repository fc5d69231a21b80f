import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

describe("Command line: names as people type them", async () => {
  const { api, client, run } = await startCliUser();
  const names = async () => (await client.page()).records.map(({ name }) => name);

  test("a folder can be named without a slash, and is removed only with --recursive", async () => {
    for (const name of ["photos-old", "photos/1", "photos/2"]) await client.put(name, name);
    const { code, stderr } = await run(["rm", "-f", "photos"]);
    assert.deepEqual([code, await names()], [2, ["photos-old", "photos/1", "photos/2"]]);
    assert.match(stderr, /hint: deposito rm --recursive photos\//);
    assert.equal((await run(["rm", "-rf", "photos"])).code, 0);
    assert.deepEqual(await names(), ["photos-old"]);
    assert.equal((await run(["rm", "-rf", "photos"])).code, 0, "--force ignores a missing file");
    assert.equal((await run(["rm", "-r", "photos"])).code, 3);
  });

  test("rm of a folder removes only the listed files, not those that replaced them since", async () => {
    for (const name of ["year/1", "year/2"]) await client.put(name, name);
    const { changeBatch } = api.service;
    api.service.changeBatch = async (...calls) => {
      api.service.changeBatch = changeBatch;
      await client.put("year/2", "newer");
      await client.put("year/1", "newer");
      return await changeBatch(...calls);
    };
    const { code, stderr } = await run(["rm", "-rf", "year/"]);
    assert.equal(code, 5, stderr);
    assert.match(stderr, /year\/1 was replaced concurrently and was not removed\nhint: /);
    assert.equal((await run(["cat", "year/1"])).stdout, "newer");
    assert.equal((await run(["rm", "-rf", "year/"])).code, 0);
    assert.equal((await run(["rm", "-rf", "year/"])).code, 0, "--force ignores a missing file");
  });

  test("cat finds a name in another Unicode normalization; rm suggests it but removes only the exact name", async () => {
    const [one, other] = ["café".normalize("NFC"), "café".normalize("NFD")];
    for (const name of [one, other]) await client.put(name, name);
    for (const code of [0, 3]) {
      const ran = await run(["rm", one]);
      assert.equal(ran.code, code);
      if (code !== 0) assert.match(ran.stderr, /looks the same does\nhint: deposito rm \$'cafe\\u0301' /);
    }
    assert.equal((await run(["rm", "-f", one])).code, 0, "--force ignores a missing file");
    assert.equal((await run(["cat", one])).stdout, other);
    assert.equal((await run(["rm", other])).code, 0);
    assert.deepEqual(await names(), ["photos-old"]);
  });

  test("a file is not deposited under the name of a folder", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "cat.jpg"), "x");
    for (const name of ["photos/", "photos//cat.jpg"]) {
      const { code, stderr } = await run(["put", "cat.jpg", "--name", name], { folder });
      assert.equal(code, 1);
      assert.match(stderr, /is not a valid file name.*\nhint: use --prefix photos\/ /);
    }
    assert.deepEqual(await names(), ["photos-old"]);
  });

  test("put of unchanged files costs one listing and a few batches, regardless of their number", async (t) => {
    const folder = temporaryFolder(t);
    mkdirSync(join(folder, "site"));
    for (let at = 0; at < 30; at++) writeFileSync(join(folder, "site", `${at}.txt`), `${at}`);
    const calls: string[] = [];
    api.server.on("request", ({ method, url }) => calls.push(`${method} ${url}`));
    assert.equal((await run(["put", "site", "--type", "text/plain"], { folder })).code, 0);
    await client.put("site/5.txt", "another");
    await client.put("site/5.txt/between", "others'");
    await client.edit("site/7.txt", { contentType: "application/octet-stream" });
    calls.length = 0;
    const { stdout } = await run(["put", "site"], { folder });
    assert.equal(stdout.match(/^unchanged {2}/gm)?.length, 28, stdout);
    assert.match(stdout, /^replaced {2}site\/5\.txt /m);
    const changes = calls.filter((line) => !line.startsWith("GET /v1/records?"));
    assert.deepEqual(new Set(changes), new Set(["POST /v1/archive", "POST /v1/changes"]));
    assert.ok(calls.length - changes.length <= 3, calls.join("\n"));
    assert.ok(changes.length < 15, "unchanged files are deposited by digest, in batches");
    assert.equal((await client.stat("site/7.txt")).contentType, "text/plain; charset=utf-8");
  });

  test("put updates the media type of a large file, and sends the bytes of a lost file again", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "large"), Buffer.alloc(300_000, "text"));
    await run(["put", "large"], { folder });
    const { stdout } = await run(["put", "large", "--type", "text/csv"], { folder });
    assert.match(stdout, /^replaced {2}large/);
    assert.equal((await client.stat("large")).contentType, "text/csv");
    await api.cluster.loseReplicas(await api.cluster.record(0, "large"));
    const calls: string[] = [];
    // A large body is sent only after `100 Continue`.
    for (const event of ["request", "checkContinue"])
      api.server.on(event, ({ method }: { readonly method: string }) => calls.push(method));
    await run(["put", "large"], { folder });
    assert.ok(calls.includes("PUT"), calls.join());
  });
});
