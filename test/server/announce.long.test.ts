import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { environmentOf, runCommand } from "../support/run-deposito.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

test("Server output: each start prints a command that turns on the trash everywhere, until it has been run", async (t) => {
  const server = await InProcessServer.create(t);
  const offered = () => /trash.*: +deposito (.*)/.exec(server.printed.join("\n"))?.[1];
  await server.start();
  const command = offered() ?? assert.fail(server.printed.join("\n"));
  await server.client().rules.set({ folder: "photos/", keepVersionsDays: 7 });
  await server.start();
  assert.equal(offered(), command, "one folder's trash is not enough");

  const environment = environmentOf([server.apiUrl], { clientId: root.id, secret: root.secret });
  assert.equal((await runCommand(command.split(" "), environment)).code, 0);
  await server.client().put("docs/a", "kept");
  await server.client().remove("docs/a");
  await server.start();

  assert.equal(offered(), undefined);
  assert.equal((await runCommand(["revert", "docs/a"], environment)).code, 0);
});

test("Server output: the console's public URL comes first for people, and last for programs", async (t) => {
  const server = await InProcessServer.create(t);
  const url = "https://files.example.org";
  const variables = { ...rootVariables(), MINIO_BROWSER_REDIRECT_URL: url, MINIO_SERVER_URL: "https://s3.example.org" };
  await server.start(variables);
  assert.ok(server.printed.includes(`  Console  ${url}  ${server.apiUrl}`), server.printed.join("\n"));
  assert.match(server.printed.join("\n"), /--endpoint-url https:\/\/s3\.example\.org .*\n.* login https:\/\/files\./);
  await server.start(variables, { json: true });
  assert.deepEqual(JSON.parse(server.printed[0] ?? "").console, [server.apiUrl, url]);
});
