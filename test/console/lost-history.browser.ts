import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const credentials = { clientId: root.id, secret: root.secret };

test("Console: lost history needs attention until an operator acknowledges it", async (t) => {
  const [store, { api }] = await Promise.all([startServer(t, { DEPOSITO_BUCKETS: "first" }), startServer(t, {})]);
  const login = { endpoints: [api], ...credentials };
  const { remotes } = new OperatorClient(login);
  const lent = new DepositoClient({ endpoints: [store.api], ...credentials });
  const key = { accessKeyId: root.id, secretAccessKey: root.secret };
  await new DepositoClient(login).put("photos/cat", "a cat");
  await remotes.add({ name: "far", address: `http://127.0.0.1:${store.s3Port}/first`, credentials: key, backup: true });
  await remotes.completeBackup("far");
  // A new remote makes a backup by itself, which may end before the requested one begins.
  const made = await remotes.backups("far");
  for await (const { name } of lent.list({ prefix: "first/backups/" })) await lent.remove(name);
  assert.equal((await remotes.verify("far")).damagedBackups, made.length);
  await remotes.completeBackup("far");
  const user = await ConsoleUser.open(await openBrowser(t), api, { reducedMotion: "reduce" });
  const problem = user.page.locator('[data-problem="remote-history-lost"]');
  await user.signInAsClient(credentials);
  await user.goTo("Cluster");
  await user.page.getByText("1 problem needs attention.").waitFor();
  await user.screenshot("lost-history");
  await user.assertAccessible();

  await problem.getByRole("button", { name: "Acknowledge the loss" }).click();

  await problem.waitFor({ state: "detached" });
  await user.page.getByText("Nothing needs attention.").waitFor();
  user.assertNoErrors();
});
