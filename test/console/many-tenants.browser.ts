/** Browser tests of the pages and the search of long lists. `DEPOSITO_TEST_TENANTS` sets a larger size. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessServer, root } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";

useCheapKeyDerivation();

const tenants = Number(process.env["DEPOSITO_TEST_TENANTS"] ?? 60);
const names = Array.from({ length: tenants }, (_, index) => `tenant-${`${index}`.padStart(4, "0")}`);
const last = names.at(-1) ?? "";

test("Console: long lists have pages and a search", async (t) => {
  const browser = await openBrowser(t);
  const server = await InProcessServer.create(t);
  await server.start();
  const api = server.client();
  const queue = names.values();
  const addTenants = async () => {
    for (const name of queue) {
      await api.put(`${name}/file`, name);
      await api.policies.set(name, {
        folders: { rights: [{ prefix: `${name}/`, actions: ["get", "list"] }], denied: [] },
      });
      await api.addUser({ name, password: "a long password", policies: [name] });
      await api.addGroup({ name, members: [name] });
      await api.addKey({ label: name, can: "read", folder: `${name}/` });
    }
  };
  await Promise.all(Array.from({ length: 16 }, addTenants));
  await api.addGroup({ name: "all" });
  for (let at = 0; at < tenants; at += 1000) await api.setGroup("all", { addMembers: names.slice(at, at + 1000) });
  await api.publish(`${last}/`);

  const owner = await ConsoleUser.open(browser, server.apiUrl, {}, "/console#/access");
  const { page } = owner;
  const wholeLists: string[] = [];
  page.on("request", (request) => {
    const { pathname, searchParams } = new URL(request.url());
    const isList = /^\/v1\/(?:users|keys|groups|policies|buckets|rules|public-folders)$/.test(pathname);
    if (request.method() === "GET" && isList && !searchParams.has("limit") && !searchParams.has("folder"))
      wholeLists.push(pathname);
  });
  await owner.signInAsClient({ clientId: root.id, secret: root.secret });
  const dialog = page.getByRole("dialog");
  const rows = (table: string) => page.getByRole("table", { name: table, exact: true }).locator("tbody tr");
  const search = async (table: string, text: string) => {
    await page.getByRole("searchbox", { name: `Search ${table}` }).fill(text);
    await rows(table).nth(1).waitFor({ state: "detached" });
  };
  const inspect = async (name: string, label: string) => {
    for (const width of [360, 1280]) {
      await page.setViewportSize({ width, height: 900 });
      await page
        .getByLabel(label)
        .last()
        .evaluate((field) => field.scrollIntoView({ block: "center" }));
      await owner.screenshot(`${name}-${width}`);
      await owner.assertFitsWidth();
    }
    await owner.assertAccessible();
  };

  await t.test("Next and Previous turn the pages, and a search starts at the first", async () => {
    const pages = page.getByRole("navigation", { name: "Pages of users" });
    await pages.getByRole("button", { name: "Next" }).click();
    await rows("Users").first().getByRole("rowheader", { name: "tenant-0020" }).waitFor();
    await pages.getByRole("button", { name: "Previous" }).click();
    await rows("Users").first().getByRole("rowheader", { name: "tenant-0000" }).waitFor();
    assert.equal(await rows("Users").count(), 20);
    await inspect("tenants-users", "Search users");
    await pages.getByRole("button", { name: "Next" }).click();
    await pages.getByText("Page 2").waitFor();
    await search("Users", "NT-0003");
    await rows("Users").getByRole("rowheader", { name: "tenant-0003" }).waitFor();
    await search("Users", "nobody");
    await page.getByText("No results for “nobody”.").waitFor();
  });

  await t.test("a search finds a key, a group and a policy beyond the first page", async () => {
    await page.getByRole("heading", { name: "Policies" }).click();
    for (const table of ["Keys", "Groups", "Policies"]) {
      await search(table, last);
      await rows(table).getByRole("rowheader", { name: last }).waitFor();
    }
  });

  await t.test("a picker keeps the names that it does not show", async () => {
    await search("Groups", "all");
    await page.getByRole("button", { name: "Edit group all" }).click();
    await dialog.getByRole("checkbox", { name: "tenant-0001" }).uncheck();
    await inspect("tenants-picker", "Search members");
    await dialog.getByLabel("Search members").fill(last);
    await dialog.getByLabel("Search members").press("Enter");
    await dialog.getByRole("checkbox", { name: last }).uncheck();
    await dialog.getByRole("button", { name: "Save" }).click();
    await dialog.waitFor({ state: "detached" });
    assert.deepEqual((await api.group("all")).members, names.toSpliced(1, 1).slice(0, -1));
  });

  await t.test("each page of buckets has its own sizes and public folders, and the sum is on request", async () => {
    await owner.goTo("Buckets");
    await rows("Buckets").first().waitFor();
    assert.equal(await rows("Buckets").count(), 50);
    await inspect("tenants-buckets", "Search buckets");
    await page.getByRole("button", { name: "Next" }).click();
    await rows("Buckets").filter({ hasText: "tenant-0050" }).getByText("Current files").waitFor();
    assert.equal(await rows("Buckets").count(), Math.min(50, tenants - 50));
    await search("Buckets", last);
    const found = rows("Buckets").filter({ hasText: last });
    await found.getByText("Current files").waitFor();
    assert.match(await found.innerText(), /Public/);
    await page.getByRole("button", { name: "Add up all buckets" }).click();
    await page.getByText("On the disks").waitFor();
  });

  assert.deepEqual(wholeLists, []);
  owner.assertNoErrors();
});
