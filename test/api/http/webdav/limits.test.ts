import assert from "node:assert/strict";
import { test } from "node:test";
import { DavLocks } from "../../../../node/service/webdav/dav-locks.ts";
import { DavClient, openDav, setProperties, to } from "./dav-client.ts";

const { dav, http, client, put } = await openDav();
const query = (properties: string) => `<propfind xmlns="DAV:"><prop>${properties}</prop></propfind>`;

test("WebDAV limits: a listing of infinite depth is refused", async () => {
  for (const headers of [{}, { depth: "Infinity" }]) {
    const { status, text } = await dav.send("PROPFIND", "docs/", headers);
    assert.deepEqual([status, text.includes("propfind-finite-depth")], [403, true]);
  }
});

test("WebDAV limits: XML beyond its limits is refused with the cause", async () => {
  const attributes = Array.from({ length: 9 }, (_, at) => `a${at}=""`).join(" ");
  for (const [body, cause] of [
    [`<!DOCTYPE propfind [<!ENTITY a "b">]>${query("&a;")}`, "DOCTYPE"],
    [query(`<x ${attributes}/>`), "at most 8 attributes"],
    [query("<x>".repeat(10_000)), "at most 256 elements"],
    [query(`<${"x".repeat(300)}/>`), "at most 256 characters"],
    [query(" ".repeat(65_536)), "must not exceed 65536 bytes"],
    [query("<unbound:x/>"), "unbound"],
    [`<?xml version="1.1"?>${query("&#1;")}`, "character"],
    [query("<xml:x/>"), "prefix xml"],
    ["<propfind/>", "namespace DAV:"],
  ] as const) {
    const { status, text } = await dav.send("PROPFIND", "docs/", { depth: "0" }, body);
    assert.deepEqual([status, text.includes(cause)], [400, true], text);
  }
});

test("WebDAV limits: an If header's conditions read each name's locks once", async (context) => {
  const over = context.mock.method(DavLocks.prototype, "over");
  for (const tag of ["", "</dav/docs/other>"])
    assert.equal(await dav.status("MKCOL", "docs/new", { if: tag + "(<a>)".repeat(2000) }), 412);
  assert.equal(over.mock.callCount(), 2);
});

test("WebDAV limits: properties are stored all or not at all", async () => {
  await dav.put("docs/props", "x");
  for (const [other, status] of [
    ["<D:getetag>1</D:getetag>", 424],
    [`<big>${"x".repeat(4096)}</big>`, 507],
  ] as const) {
    assert.match(
      (await dav.ok("PROPPATCH", "docs/props", {}, setProperties(`<small/>${other}`))).text,
      new RegExp(`1.1 ${status}`),
    );
    assert.doesNotMatch((await dav.ok("PROPFIND", "docs/props")).text, /small/);
  }
});

test("WebDAV: malformed headers and paths are refused", async () => {
  await dav.put("docs/source", "x");
  for (const headers of [
    { destination: "/v1/files/docs/b" },
    { destination: "/dav/docs/../b" },
    { destination: "/dav/docs//b" },
    { ...to("docs/b"), overwrite: "yes" },
    ...["(", "()", "(Not)", "<a>", "(<a>) <b>", "(<a>) x", "([a])"].map((text) => ({ ...to("docs/b"), if: text })),
  ])
    assert.equal(await dav.status("MOVE", "docs/source", headers), 400, JSON.stringify(headers));
});

test("WebDAV: any name stays text in a listing, and leads to its file", async () => {
  const names = ["<b>&amp;\"'", "100% #1?", "line\nbreak\u0007", "ünï 😀"].map((name) => `docs/odd/${name}`).toSorted();
  await put(...names, "docs/odd//nameless");
  assert.deepEqual(await dav.list("docs/odd"), names);
  const { text } = await dav.ok("PROPFIND", "docs/odd", { depth: "1" });
  for (const [at, [, href = ""]] of [...text.matchAll(/<D:href>([^<]*)/g)].slice(1).entries())
    assert.equal((await http.request("GET", href)).text, names[at]);
});

test("WebDAV: a stored page runs in a sandbox, and another site cannot use a browser's saved sign-in", async () => {
  await dav.put("docs/page.html", "<script>alert(1)</script>");
  const { headers } = await dav.ok("GET", "docs/page.html");
  assert.match(String(headers["content-security-policy"]), /^sandbox;/);
  assert.equal(headers["cross-origin-resource-policy"], "same-origin");

  const foreign = { origin: "https://evil.example", "sec-fetch-site": "cross-site", ...to("docs/moved"), depth: "0" };
  for (const method of ["PROPFIND", "PUT", "DELETE", "MOVE", "COPY", "MKCOL", "LOCK", "PROPPATCH"])
    assert.equal(await dav.status(method, "docs/page.html", foreign), 403, method);
  for (const method of ["GET", "OPTIONS"])
    assert.equal((await dav.ok(method, "docs/page.html", foreign)).headers["access-control-allow-origin"], undefined);
});

test("WebDAV: a link's guest gets nothing", async () => {
  const { id, url } = await client.folderLinks.create({ folder: "docs/", kind: "view" });
  const guest = new DavClient(http, { clientId: id, secret: url.slice(url.lastIndexOf(".") + 1) });
  for (const method of ["PROPFIND", "GET"]) assert.equal(await guest.status(method, "docs/", { depth: "1" }), 403);
});
