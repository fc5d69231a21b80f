import assert from "node:assert/strict";
import { test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { parseToken } from "../../node/peers/invitations/token.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { InProcessServer, until } from "./in-process-server.ts";

function operatorOf({ directory, apiUrl }: InProcessServer): OperatorClient {
  const adminToken = readServerDirectory(directory).secrets["DEPOSITO_ADMIN_TOKEN"] ?? "";
  return new OperatorClient({ endpoints: [apiUrl], adminToken });
}

test("Server: machines that moved one after the other invite to their new addresses, and meet after a restart", async (t) => {
  const [first, second] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await first.start();
  await second.start({}, { join: (await operatorOf(first).invite()).token, machine: "second" });
  const untilSecondReads = (name: string) =>
    until(`the second machine reads ${name}`, async () => {
      await first.client().put(name, new Uint8Array(1));
      return Boolean(await second.client().stat(name));
    });
  await untilSecondReads("files/joined");

  for (const server of [first, second]) {
    await server.stop();
    await server.changePorts();
    await server.start({});
    await untilSecondReads("files/moved");
  }

  const { token } = await operatorOf(first).invite();
  assert.deepEqual(
    parseToken(token)?.addresses.map(({ port }) => port),
    [first.ports.peer, second.ports.peer],
  );
  for (const server of [second, first]) await server.stop();
  for (const server of [first, second]) await server.start({});
  await untilSecondReads("files/restarted");
  await second.stop();
});

test("Server: after node set, a start warns only of a flag that disagrees with the cluster", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  await operatorOf(server).editNode("n1", { role: "voter", zone: "cellar", machine: "rack-2" });
  const warningsAfter = async (flags: { readonly machine?: string }) => {
    await server.start({}, flags);
    return server.logged.filter((line) => line.includes("ignoring"));
  };

  assert.deepEqual(await warningsAfter({}), []);
  assert.deepEqual(await warningsAfter({ machine: "rack-2" }), []);
  assert.match(
    (await warningsAfter({ machine: "rack-3" })).join(),
    /machine rack-3 \(the cluster has rack-2\); .*node set n1/,
  );
});
