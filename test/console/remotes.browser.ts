/** Browser test of how the console shows remotes and webhooks. The node is real; they are added to its responses. */

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import type { BackupStatusJson, ClusterStatusJson, RecordPage, RemoteStatusJson } from "../../client/index.ts";
import type { HealthProblemJson as Problem } from "../../client/wire/health.ts";
import type { AllRules } from "../../client/wire/rules.ts";
import { idleWebhook } from "../support/webhook-json.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";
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

function rewrite<Json>(page: Page, path: string, change: (json: Json) => Json) {
  return page.route(
    ({ pathname }) => pathname === path,
    async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, json: change(await response.json()) });
    },
  );
}

/** Drops the node's own problems, so that the page shows only those that `change` adds. */
function rewriteStatus(page: Page, change: (status: ClusterStatusJson) => ClusterStatusJson) {
  return rewrite<ClusterStatusJson>(page, "/v1/cluster", (status) => change({ ...status, problems: [] }));
}

function problem(
  severity: Problem["severity"],
  code: string,
  subject: string,
  values: Problem["values"] = {},
): Problem {
  return { code, severity, subject, since: at, values, message: code, steps: [] };
}

test("Console: a remote has a column in the replica map, a row on the Cluster page, and a place in what-if", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.put("cat.txt", "a cat");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  const problems = [problem("warning", "remote-failing", "attic", { remote: "attic", state: "unreachable" })];
  await rewriteStatus(page, (status) => ({ ...status, remotes: [attic, cloud], problems }));
  await rewrite<RecordPage>(page, "/v1/records", (list) => ({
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
  const heading = page.getByTitle("attic (remote)", { exact: true });
  assert.equal(await heading.evaluate((element) => getComputedStyle(element, "::before").content), '"attic"');
  const [above, below] = [await heading.boundingBox(), await map.locator(".mark.remote").boundingBox()];
  assert.ok(above && below && above.width > 2 * below.width, "the column has room for the name");
  assert.ok(Math.abs(above.x + above.width / 2 - (below.x + below.width / 2)) < 1, "the mark is below the name");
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

test("Console: the Cluster page says whether the store is backed up, and what is missing", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t);
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient({ clientId: root.id, secret: root.secret });
  await user.goTo("Cluster");
  const summary = page.getByRole("region", { name: "Backup", exact: true });
  await summary.getByText("Not backed up").waitFor();
  const missing = { excluded: 0, waiting: 2, unavailable: 0, versions: 0 };
  let backup: BackupStatusJson = { state: "complete", until: at, remote: "cloud", files: 1200, missing };
  await rewriteStatus(page, (status) => ({ ...status, remotes: [cloud], backup }));

  await summary.getByText(/^Backed up until \d/).waitFor();
  await page.getByRole("columnheader", { name: "Metadata saved" }).waitFor();
  backup = { state: "partial", remote: "cloud", files: 1200, missing: { ...missing, excluded: 3 } };
  await summary.getByText("5 files not backed up").waitFor();
  await summary.getByText("3 files had no remote").waitFor();
  await user.assertAccessible();
  await user.screenshot("backup-status");
  await page.unrouteAll({ behavior: "ignoreErrors" });
  user.assertNoErrors();
});

test("Console: the headline does not call files fully replicated while uploads are pending or uncounted", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  await client.put("cat.txt", "a cat");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  let [isExact, files] = [false, 0];
  await rewriteStatus(page, (status) => ({
    ...status,
    files: { ...status.files, isExact },
    replicas: { ...status.replicas, wanted: 2, present: 2 },
    remotes: [{ ...cloud, backlog: { files, bytes: files } }],
    problems: [
      ...(isExact ? [] : [problem("warning", "files-counting", "cluster")]),
      ...(files === 0 ? [] : [problem("info", "remote-backlog", "cloud", { remote: "cloud", files })]),
    ],
  }));
  await user.signInAsClient(credentials);
  await user.goTo("Cluster");

  await page.getByRole("heading", { name: "The files are still being counted" }).waitFor();
  [isExact, files] = [true, 1];
  await page.getByRole("heading", { name: "1 replica is still to be uploaded to the remote" }).waitFor();
  files = 0;
  await page.getByRole("heading", { name: "1 file is fully replicated." }).waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("Console: with a remote, one server offers 2 replicas, and asks before it leaves the only copy there", async (t) => {
  const { browser, api, credentials, client } = await startSingleNode(t);
  const record = await client.put("cat.txt", "a cat");
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await rewriteStatus(page, (status) => ({ ...status, remotes: [cloud] }));
  await rewrite<AllRules>(page, "/v1/rules", (rules) => ({ ...rules, folders: [{ folder: "", remote: "cloud" }] }));
  const counts: number[] = [];
  await page.route(
    ({ pathname }) => pathname === "/v1/records/cat.txt",
    async (route) => {
      const request = route.request();
      const isEdit = request.method() === "PATCH";
      if (isEdit && request.url().includes("dryRun"))
        return await route.fulfill({ json: { replicas: 1, bytesToCopy: 0, bytesToFree: 0, copyTo: [], freeOn: [] } });
      if (isEdit) counts.push(request.postDataJSON().replicas);
      await route.fulfill({
        json: { ...record, version: record.version + counts.length, replicas: counts.at(-1) ?? 2 },
      });
    },
  );
  await user.signInAsClient(credentials);
  await user.goTo("Files");
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const question = page.getByRole("dialog", { name: "Keep the only copy on cloud?" });

  await page.getByRole("link", { name: "cat.txt" }).click();
  await press("Fewer replicas");
  await press("Keep 1 replica");
  await question.waitFor();
  await user.assertAccessible();
  await press("Cancel");
  assert.deepEqual(counts, []);
  await press("Keep 1 replica");
  await press("Keep only on the remote");
  await question.waitFor({ state: "detached" });
  assert.deepEqual(counts, [1]);
  await page.reload();
  await press("More replicas");
  await page.getByRole("button", { name: "Keep 2 replicas" }).waitFor();
  await page.getByRole("link", { name: "Close" }).click();

  await page.getByRole("checkbox").first().check();
  await press("Replicas");
  await page.getByRole("button", { name: "Keep 2 replicas" }).waitFor();
  await page.getByRole("combobox", { name: "Replica count" }).selectOption("1");
  await page.getByRole("alert").getByText("the only copy of a file is on the remote cloud").waitFor();
  await press("Cancel");

  await user.choose("Upload", "2 replicas");
  await user.choose("Upload (2 replicas)", "1 replica");
  await press("Cancel");
  await user.choose("Upload", "1 replica");
  await press("Keep only on the remote");
  await question.waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Upload (1 replica)" }).waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
  user.assertNoErrors();
});

test("Console: the Cluster page names a failing webhook, and shows its backlog and last error", async (t) => {
  const browser = await openBrowser(t);
  const { api } = await startServer(t);
  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  const lastError = { at, message: "the target responded with <b>503</b>" };
  const failing = { ...idleWebhook, name: "index", backlog: 1200, oldestAgeMs: 90_000, dropped: 7, lastError };
  const problems = [problem("warning", "webhook-failing", "index", { webhook: "index", error: lastError.message })];
  await rewriteStatus(page, (status) => ({
    ...status,
    webhooks: [{ ...failing, state: "failing" }, idleWebhook],
    problems,
  }));
  await user.signInAsClient({ clientId: root.id, secret: root.secret });

  await page.getByRole("link", { name: "Cluster", exact: true }).click();
  await page.getByRole("heading", { name: "The webhook index is failing." }).waitFor();
  const row = page.getByRole("table", { name: "Webhooks" }).getByRole("row", { name: "index" });
  assert.match(await row.innerText(), /failing\s+1,200\s+1:30 min\s+7\s[^]*with <b>503<\/b>/);
  await user.assertAccessible();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
