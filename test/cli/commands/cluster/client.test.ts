import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { adminToken } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: client remove reports the client's usage, and with --force removes it with its files", async () => {
  const { environment, client, api } = await startCliUser();
  const { clientId } = api.client;
  for (const name of ["a", "b", "c"]) await client.put(name, name);
  const asOperator = (...args: string[]) => runCommand(args, { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken });
  const unconfirmed = await asOperator("client", "remove", clientId);
  assert.equal(unconfirmed.code, 2);
  assert.match(unconfirmed.stderr, new RegExp(`${clientId}.* with all its 3 files, 3 B[^]*--force`));
  assert.deepEqual((await client.account()).files, 3);
  const removed = await asOperator("client", "remove", clientId, "--force", "--json");
  assert.deepEqual([removed.code, JSON.parse(removed.stdout).files], [0, 3], removed.stderr);
  assert.equal((await asOperator("client", "ls")).stdout.includes(clientId), false);
  assert.equal((await asOperator("client", "remove", clientId, "--force")).code, 3);
});

test("Command line: client add prints the login of a new, empty client with its quota", async () => {
  const { environment, client, run } = await startCliUser({ registration: "admin" });
  await client.put("a", "of another client");
  assert.equal((await run(["client", "add"])).code, 4);
  const asOperator = { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken };
  const { stdout, stderr } = await runCommand(["client", "add", "shop", "--quota", "1KiB"], asOperator);
  const [, secret = "", url = "", clientId = ""] =
    /^DEPOSITO_CLIENT_SECRET=(\S+) deposito login (\S+) --client-id (\S+)\n$/.exec(stdout) ?? assert.fail(stderr);
  const { label, files, quotaBytes } = await new DepositoClient({ endpoints: [url], clientId, secret }).account();
  assert.deepEqual([label, files, quotaBytes], ["shop", 0, 1024]);
});

test("Command line: client remove asks again if the client has stored more during its question", async (t) => {
  const { environment, client, api } = await startCliUser();
  await client.put("a", "a");
  const terminal = Terminal.open(t, ["client", "remove", api.client.clientId], {
    environment: { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken },
    folder: temporaryFolder(t),
  });
  await terminal.waitFor("(y/N)");
  await client.put("b", "b");
  terminal.enter("y");
  await terminal.waitFor("2 files");
  await terminal.waitFor("(y/N)");
  terminal.press("enter");
  assert.equal(await terminal.exited, 5);
  assert.equal((await client.account()).files, 2);
});
