import assert from "node:assert/strict";
import { test } from "node:test";
import { FakePage } from "./support/fake-page.ts";

await FakePage.open();
const { filesLink, listLink, parseRoute, pastLink, route, trashLink } = await import("../../console/state/route.ts");

test("Route: a name survives its link, whatever characters it has", () => {
  const timeMs = Date.UTC(2026, 4, 1, 9, 30, 0, 123);
  for (const folder of ["", "a b/", "50%/#?/", "a//b/", "past/trash/", "ação/"])
    for (const file of [undefined, `${folder}%2F <x>.txt`]) {
      const name = file ?? folder;
      assert.deepEqual(parseRoute(filesLink(name)), { view: "files", folder, file });
      assert.deepEqual(parseRoute(trashLink(name)), { view: "trash", folder, file });
      assert.deepEqual(parseRoute(pastLink(timeMs, name)), { view: "past", timeMs, folder, file });
    }
});

test("Route: a search stays while its files are opened and closed, and ends at a folder", () => {
  const [folder, search] = ["a?search=b/", "50% c&file=d+/"];
  route.value = { view: "files", folder, file: undefined, search };
  for (const file of [undefined, `${folder}e/f?&.txt`])
    assert.deepEqual(parseRoute(listLink(file)), { view: "files", folder, file, search });
  assert.deepEqual(parseRoute(listLink(`${folder}e/`)), { view: "files", folder: `${folder}e/`, file: undefined });
});

test("Route: links typed by hand lead to their page", () => {
  for (const view of ["cluster", "access", "activity", "buckets"]) assert.deepEqual(parseRoute(`#/${view}`), { view });
  assert.deepEqual(parseRoute("#/buckets"), { view: "buckets" });
  for (const view of ["files", "trash"])
    assert.deepEqual(parseRoute(`#/${view}`), { view, folder: "", file: undefined });
  assert.deepEqual(parseRoute("#/files/100%/"), { view: "files", folder: "100%/", file: undefined });
  // A date means the end of the local day, as for `--as-of`.
  const timeMs = new Date(2026, 4, 2).getTime() - 1;
  assert.deepEqual(parseRoute("#/past/2026-05-01"), { view: "past", timeMs, folder: "", file: undefined });
});

test("Route: a fragment that names no page, or no time, leads to the landing page", () => {
  for (const hash of [
    "",
    "#",
    "#/",
    "#/unknown",
    "#/past",
    "#/past/photos/",
    "#/past/photos 1/",
    "#/past/2026-13-01/",
    "#/past/2026-02-30/",
  ])
    assert.deepEqual(parseRoute(hash), { view: "home" }, hash);
});
