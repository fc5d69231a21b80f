/**
 * The sequences of Finder, Explorer and Office. They follow the accounts in the sources of sabre/dav and WsgiDAV, and
 * were not captured from those programs.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultApiLimits } from "../../../../node/api/options.ts";
import { type DavClient, lockInfo, openDav, setProperties, to } from "./dav-client.ts";

const chunked = (body: string) => ({ "transfer-encoding": "chunked", "x-expected-entity-length": String(body.length) });

async function copyLikeFinder(dav: DavClient, path: string, body: string) {
  await dav.put(path, "");
  const held = await dav.lock(path, { depth: "0", timeout: "Second-600" });
  await dav.put(path, body, { ...held, ...chunked(body) });
  await dav.unlock(path, held);
}

test("WebDAV: Finder's copies, replacements and deletions leave only real content in the trash", async () => {
  const { dav, trash, names } = await openDav();
  for (const body of ["one", "second"]) {
    await copyLikeFinder(dav, "docs/a.txt", body);
    for (const name of ["._a.txt", ".DS_Store"]) await copyLikeFinder(dav, `docs/${name}`, `${body} attributes`);
  }
  assert.equal(await dav.read("docs/._a.txt"), "second attributes");
  assert.deepEqual(await trash(), ["docs/a.txt 3"]);

  for (const prefix of ["", "._"]) await dav.ok("MOVE", `docs/${prefix}a.txt`, to(`docs/${prefix}b.txt`));
  for (const name of ["b.txt", "._b.txt", ".DS_Store"]) await dav.ok("DELETE", `docs/${name}`);

  assert.deepEqual(await names(), []);
  assert.deepEqual(await trash(), ["docs/a.txt 3", "docs/b.txt 6"]);
});

test("WebDAV: a revert does not report Finder's files as lost", async () => {
  const { dav, client, cluster } = await openDav();
  for (const name of ["a.txt", "._a.txt", ".DS_Store"]) await copyLikeFinder(dav, `docs/${name}`, "old");
  await cluster.pass(2000);
  const before = new Date(cluster.clock.wallMs());
  await cluster.pass(2000);
  for (const name of ["a.txt", "._a.txt"]) await dav.ok("DELETE", `docs/${name}`);
  await dav.put("docs/.DS_Store", "new");

  const { lostNames } = await client.versions.revertFolder({ prefix: "docs/", to: before });

  assert.deepEqual([await dav.read("docs/a.txt"), lostNames], ["old", []]);
});

test("WebDAV: a companion's name gets no other file past the trash, and a deleted empty file is kept", async () => {
  const { dav, trash, put } = await openDav();
  await put("docs/._from-elsewhere");
  await dav.put("docs/contract", "precious");
  await dav.put("docs/__init__.py", "");
  await dav.ok("MOVE", "docs/contract", to("docs/._a"));
  await dav.ok("MOVE", "docs/._a", to("docs/._b"));
  await dav.put("docs/._b", "precious");

  for (const name of ["._b", "._from-elsewhere", "__init__.py"]) await dav.ok("DELETE", `docs/${name}`);

  assert.deepEqual(await trash(), ["docs/._b 8", "docs/._from-elsewhere 21", "docs/__init__.py 0"]);
});

test("WebDAV: a copy of a companion does not make a file with the same bytes skip the trash", async () => {
  const { dav, trash } = await openDav();
  for (const name of ["contract", "._twin"]) await dav.put(`docs/${name}`, "precious");
  await dav.ok("COPY", "docs/._twin", to("docs/contract"));
  await dav.put("docs/contract", "junk");
  assert.deepEqual(await trash(), ["docs/contract 8"]);
});

test("WebDAV: a body that a proxy has dropped or cut does not replace the file", async () => {
  const { dav } = await openDav();
  await dav.put("docs/a", "content");
  const announced = { "x-expected-entity-length": "9" };
  for (const [headers, body] of [
    [announced, ""],
    [{ ...announced, "transfer-encoding": "chunked" }, ""],
    [{ ...announced, "transfer-encoding": "chunked" }, "half"],
  ] as const)
    assert.match((await dav.send("PUT", "docs/a", headers, body)).text, /size-mismatch/);
  assert.equal(await dav.read("docs/a"), "content");
});

test("WebDAV: Explorer's copy keeps the file's time and attributes, and leaves no empty version", async () => {
  const { dav, http, trash } = await openDav();
  const time = "Tue, 02 Jun 2020 10:11:12 GMT";
  const windows = (name: string, value: string) =>
    `<Z:${name} xmlns:Z="urn:schemas-microsoft-com:">${value}</Z:${name}>`;
  assert.equal((await http.request("OPTIONS", "/dav", { headers: { authorization: "" } })).headers.dav, "1, 2");
  assert.equal((await http.request("PROPFIND", "/dav", { headers: { depth: "0" } })).status, 207);
  assert.equal(await dav.status("PROPFIND", "docs/a.txt", { depth: "0" }), 404);
  await dav.put("docs/a.txt", "");
  const held = await dav.lock("docs/a.txt", { timeout: "Second-3600" });
  await dav.ok("PROPPATCH", "docs/a.txt", held, setProperties(windows("Win32FileAttributes", "00000020")));
  await dav.put("docs/a.txt", "content", held);
  const patched = await dav.ok("PROPPATCH", "docs/a.txt", held, setProperties(windows("Win32LastModifiedTime", time)));
  await dav.ok("UNLOCK", "docs/a.txt", { "lock-token": held.if.slice(2, -2) });

  assert.match(
    patched.text,
    /Win32LastModifiedTime xmlns="urn:schemas-microsoft-com:"\/><\/D:prop><D:status>HTTP\/1.1 200/,
  );
  const listing = (await dav.ok("PROPFIND", "docs", { depth: "1" })).text;
  assert.ok(listing.includes(`<D:getlastmodified>${time}<`) && listing.includes(">00000020</Win32FileAttributes>"));
  assert.deepEqual([await dav.read("docs/a.txt"), await trash()], ["content", []]);
});

test("WebDAV: Windows and Office may ask without credentials any number of times, and are always challenged", async (context) => {
  context.mock.property(defaultApiLimits, "failedAuthenticationsPerMinute", 3);
  const { http } = await openDav();
  for (let at = 0; at < 10; at++) {
    const headers = at % 2 === 0 ? {} : { authorization: "Bearer" };
    const response = await fetch(`http://127.0.0.1:${http.port}/dav/`, { method: "PROPFIND", headers });
    await response.bytes();
    assert.deepEqual([response.status, response.headers.get("www-authenticate")?.slice(0, 5)], [401, "Basic"]);
  }
});

const saves = {
  Word: { next: "docs/~WRD1.tmp", backup: "docs/~WRL2.tmp" },
  Excel: { next: "docs/A1B2C3D4", backup: "docs/5E6F7A8B.tmp" },
  macOS: {
    folder: "docs/plan.docx.sb-1a2b/",
    next: "docs/plan.docx.sb-1a2b/new",
    backup: "docs/plan.docx.sb-1a2b/old",
  },
};

for (const [program, { next, backup, ...rest }] of Object.entries(saves))
  test(`WebDAV: saving by two renames, as ${program} does, continues the file's history`, async () => {
    const { dav, client, cluster, trash } = await openDav();
    if ("folder" in rest) await dav.ok("MKCOL", rest.folder);
    await dav.ok("LOCK", "docs/~$plan.docx", {}, lockInfo("shared"));
    await dav.put("docs/plan.docx", "1");
    await cluster.pass(2000);
    const first = new Date(cluster.clock.wallMs());
    for (const body of ["22", "333"]) {
      await cluster.pass(2000);
      const held = await dav.lock("docs/plan.docx");
      await dav.put(next, "");
      await dav.put(next, body);
      await dav.ok("MOVE", "docs/plan.docx", { ...held, ...to(backup), overwrite: "F" });
      await dav.ok("MOVE", next, { ...to("docs/plan.docx"), overwrite: "F" });
      await dav.ok("DELETE", backup);
    }

    const history = await Array.fromAsync(client.versions.entries("docs/plan.docx", { followMoves: true }));
    assert.deepEqual(
      history.flatMap((entry) => ("size" in entry ? entry.size : [])),
      [3, 2, 1],
    );
    assert.deepEqual(await trash(), ["docs/plan.docx 2", "docs/plan.docx 1"]);
    await dav.ok("MOVE", "docs/plan.docx", to("docs/final.docx"));
    const renamed = await Array.fromAsync(client.versions.entries("docs/final.docx", { followMoves: true }));
    assert.deepEqual(
      renamed.flatMap((entry) => ("size" in entry ? entry.size : [])),
      [3, 2, 1],
    );
    await client.versions.revertFolder({ prefix: "docs/", to: first });
    assert.equal(await dav.read("docs/plan.docx"), "1");
  });

test("WebDAV: a file that was renamed long ago, or into another folder, is deleted under its own name", async () => {
  const { dav, cluster, trash } = await openDav();
  await dav.ok("MKCOL", "docs/private/");
  for (const [name, newName] of [
    ["a", "old-a"],
    ["b", "private/b"],
  ] as const) {
    await dav.put(`docs/${name}`, "1");
    await dav.ok("MOVE", `docs/${name}`, to(`docs/${newName}`));
    await dav.put(`docs/${name}`, "22");
  }
  await dav.ok("DELETE", "docs/private/b");
  await cluster.pass(61_000, 1000);
  await dav.ok("DELETE", "docs/old-a");

  assert.deepEqual(await trash(), ["docs/old-a 1", "docs/private/b 1"]);
});

const [nfc, nfd] = [(text: string) => text.normalize("NFC"), (text: string) => text.normalize("NFD")];
const macOs = { "user-agent": "WebDAVFS/3.0.0 (03008000) Darwin/23.4.0 (arm64)" };

test("WebDAV: for macOS, each part of a path finds its name in either Unicode spelling, and new names become NFC", async () => {
  const { dav, put, names } = await openDav();
  const mixed = `docs/${nfc("café")}/${nfd("menú")}`;
  await put(mixed);

  await dav.put(nfd(mixed), "replaced", macOs);
  await dav.put(nfd("docs/café/pão"), "new", macOs);

  const within = (folder: string) => [nfd("menú"), nfc("pão")].map((entry) => `${folder}/${entry}`);
  assert.deepEqual(await names(), within(nfc("docs/café")));
  assert.deepEqual(await dav.list(nfd("docs/café"), macOs), within(nfd("docs/café")));
});

for (const [stored, other] of [
  ["NFC", "NFD"],
  ["NFD", "NFC"],
] as const)
  test(`WebDAV: other programs download a name in ${stored} by either spelling, and otherwise see two files`, async () => {
    const { dav, put } = await openDav();
    const [name, twin] = ["docs/café".normalize(stored), "docs/café".normalize(other)];
    await put(name);

    assert.equal(await dav.read(twin), name);
    for (const method of ["PROPFIND", "DELETE"]) assert.equal(await dav.status(method, twin, { depth: "0" }), 404);
    await dav.put(twin, "twin");

    assert.deepEqual([await dav.read(name), await dav.read(twin)], [name, "twin"]);
  });
