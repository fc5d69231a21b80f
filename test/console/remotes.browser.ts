/** Browser test of how the console shows remotes. The node is real; the remotes are added to its responses. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatusJson, RecordPage, RemoteStatusJson } from "../../client/index.ts";
import { ConsoleUser } from "./support/console-user.ts";
import { startSingleNode } from "./support/single-node.ts";

const at = new Date(Date.now() - 600_000).toISOString();
const attic: RemoteStatusJson = {
  name: "attic",
  state: "unreachable",
  draining: false,
  files: 1200,
  bytes: 5e9,
  backlog: { files: 3, bytes: 4e6 },
  damaged: 1,
  lastBackupAt: at,
  lastError: { at, code: "remote-unreachable", message: "the remote answered <b>503</b>" },
};
const cloud: RemoteStatusJson = { ...attic, name: "cloud", state: "up", damaged: 0, lastError: null };

test("Console: a remote has a column in the replica map, a row on the Cluster page, and a place in what-if", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.put("cat.txt", "a cat");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  const rewrite = <Json>(path: string, change: (json: Json) => Json) =>
    page.route(
      ({ pathname }) => pathname === path,
      async (route) => {
        const response = await route.fetch();
        await route.fulfill({ response, json: change(await response.json()) });
      },
    );
  await rewrite<ClusterStatusJson>("/v1/cluster", (status) => ({ ...status, remotes: [attic, cloud] }));
  await rewrite<RecordPage>("/v1/records", (list) => ({
    ...list,
    records: list.records.map((record) => ({
      ...record,
      replicas: 2,
      state: "at-risk",
      remedy: "return-node",
      placement: [...record.placement, { node: "attic", remote: true, state: "away" }],
    })),
  }));
  await user.signInAsClient(credentials);

  await page.getByRole("link", { name: "Files", exact: true }).click();
  const map = page.getByRole("img", { name: "n1: present, attic (remote): unreachable" });
  await map.locator(".mark.remote.away").waitFor();
  assert.equal(await map.locator(".mark.none").count(), 1, "the other remote has no replica");
  await user.assertAccessible();

  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  await page.getByRole("heading", { name: "The remote attic is unreachable." }).waitFor();
  const row = page.getByRole("table", { name: "Remotes" }).getByRole("row", { name: "attic" });
  assert.match(await row.innerText(), /unreachable\s+1,200\s[^]*1 damaged[^]*answered <b>503<\/b>/);
  await page.getByText("What if nodes go offline?").click();
  await page.getByRole("checkbox", { name: "cloud (remote)" }).waitFor();
  await user.assertAccessible();
  await page.unrouteAll({ behavior: "ignoreErrors" });
  user.assertNoErrors();
});
