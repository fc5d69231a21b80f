/** Tests how the console loads, sorts, updates and searches a folder listing, against a fake node. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { until } from "../support/until.ts";
import { FakePage } from "./support/fake-page.ts";

test("Console: the folder listing", async (t) => {
  const page = await FakePage.open();
  const { signInClient } = await import("../../console/state/session.ts");
  const { listing, applyChange, followListing, sortOrder, readListing, rows } = await import(
    "../../console/state/files/listing.ts"
  );
  const { folderUsage } = await import("../../console/state/files/folder-usage.ts");
  const { route, search } = await import("../../console/state/route.ts");
  const { client } = await import("../../console/state/session.ts");
  const names = () => rows.value.map(({ name }) => name);
  const fill = async (files: Readonly<Record<string, string>>) => {
    page.files.clear();
    for (const [name, bytes] of Object.entries(files)) page.store("ann", name, bytes);
    await readListing();
  };
  await signInClient({ clientId: "ann", secret: page.secret });

  await t.test("sorts by size, with folders first and ordered by their total size", async () => {
    await fill({ a: "333", b: "1", c: "22", "small/1": "1", "large/1": "1234", "large/2": "1234" });
    await until("the folder's usage is known", () => folderUsage.value.has("large/"));
    sortOrder.value = { by: "size", isReversed: true };
    assert.deepEqual(names(), ["large/", "small/", "a", "c", "b"]);
    sortOrder.value = { by: "size", isReversed: false };
    assert.deepEqual(names(), ["small/", "large/", "b", "c", "a"]);
    sortOrder.value = { by: "name", isReversed: false };
  });

  await t.test("sorts names naturally: numbers by value, ignoring case and accents", async () => {
    await fill({
      "day-10": "",
      "day-2": "",
      "Day-3": "",
      zoo: "",
      éclair: "",
      egg: "",
      "day-010b": "",
      "x/1": "",
      "b/1": "",
    });
    assert.deepEqual(names(), ["b/", "x/", "day-2", "Day-3", "day-10", "day-010b", "éclair", "egg", "zoo"]);
  });

  await t.test("loads all pages", async () => {
    await fill(Object.fromEntries(Array.from({ length: 2500 }, (_, at) => [`f${at}`, ""])));
    assert.deepEqual([listing.value?.extent, rows.value.length, names()[2499]], ["whole", 2500, "f2499"]);
  });

  await t.test("shows the console's own changes immediately, even if a stale page arrives later", async () => {
    await fill({ a: "1", b: "1" });
    const held = Promise.withResolvers<void>();
    page.before = (_, path) => (path === "/v1/records/b" ? undefined : held.promise);
    const reading = readListing();
    const record = await client.value?.stat("b");
    assert.ok(record !== undefined);
    applyChange("a", undefined);
    applyChange("new/b", { ...record, name: "new/b" });
    await until("the change is listed", () => names().join() === "new/,b");
    held.resolve();
    await reading;
    assert.deepEqual(names(), ["new/", "b"]);
    page.before = () => undefined;
  });

  await t.test("reloads when the node reports a change, without waiting for the next poll", async (sub) => {
    const { followEvents } = await import("../../console/state/events.ts");
    sub.mock.timers.enable({ apis: ["setInterval"] });
    await fill({ a: "1" });
    const before = listing.value;
    const stops = [followEvents(() => undefined), followListing()];
    await until("the listing is reloaded", () => page.streams.size === 1 && listing.value !== before);
    page.store("ann", "b", "2");
    const change = JSON.stringify({ event: "ObjectCreated:Put", name: "b", at: new Date().toISOString() });
    for (const stream of page.streams) stream.write(`event: change\ndata: ${change}\n\n`);
    await until("the change is listed", () => names().join() === "a,b");
    for (const stop of stops) stop();
  });

  await t.test("keeps the totals of folders up to date during a search", async () => {
    route.value = { view: "files", folder: "", file: undefined, search: "bills" };
    await fill({ "bills/1": "1", "bills/2": "22" });
    await until("the folder's usage is known", async () => {
      await readListing();
      return folderUsage.value.get("bills/")?.bytes === 3;
    });
  });

  await t.test("searches for substrings ignoring case, and clears the search when the folder changes", async () => {
    await fill({ IMG_1a: "", img_2: "", "my img.png": "", other: "" });
    route.value = { view: "files", folder: "", file: undefined, search: "Img" };
    await readListing();
    assert.deepEqual(names(), ["IMG_1a", "img_2", "my img.png"]);
    route.value = { view: "files", folder: "another/", file: undefined };
    assert.equal(search.value, "");
  });
});
