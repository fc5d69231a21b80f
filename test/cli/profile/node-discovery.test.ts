import assert from "node:assert/strict";
import { createServer } from "node:http";
import { createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Profiles } from "../../../cli/profile/profiles.ts";
import { startApi } from "../../api/support/running-api.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

const urlAt = (port: number) => `http://127.0.0.1:${port}`;

/** Sets up a profile that predates the third node's current address. */
async function startLoggedIn(t: TestContext) {
  const api = await startApi();
  const environment = { DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json"), LC_ALL: "C" };
  const profiles = new Profiles(environment);
  const { clientId, secret } = api.client;
  return {
    first: urlAt(api.port),
    anotherPort: () => listenOnFreePort(createTcpServer((socket) => api.server.emit("connection", socket))),
    save: (endpoints: readonly string[], members: readonly string[] | undefined) =>
      profiles.save("mine", { endpoints, members, clientId, secret }, true),
    addNode(port: number): void {
      api.endpoints = api.endpoints.map((endpoint, index) =>
        index === 2 ? { ...endpoint, api: { ...endpoint.api, port } } : endpoint,
      );
    },
    async endpointsAfter(command: string): Promise<readonly string[] | undefined> {
      const { code, stderr } = await runCommand([command], environment);
      assert.deepEqual([code, stderr], [0, ""]);
      return profiles.find("mine")?.endpoints;
    },
  };
}

test("Profiles: any command discovers a node that was added", async (t) => {
  const { first, anotherPort, save, addNode, endpointsAfter } = await startLoggedIn(t);
  save([first], [first]);
  const port = await anotherPort();
  addNode(port);
  assert.deepEqual(await endpointsAfter("ls"), [first, urlAt(port)]);
});

test("Profiles: a profile that was created with --only, or that lists proxies, discovers no nodes", async (t) => {
  const { first, anotherPort, save, addNode, endpointsAfter } = await startLoggedIn(t);
  addNode(await anotherPort());
  const proxies = [urlAt(await anotherPort()), urlAt(await anotherPort())];
  for (const [endpoints, members] of [[[first], []] as const, [proxies, undefined] as const]) {
    save(endpoints, members);
    assert.deepEqual(await endpointsAfter("status"), endpoints);
  }
});

test("Profiles: another program at a node's address receives no credentials, and is probed only once", async (t) => {
  const { first, save, addNode, endpointsAfter } = await startLoggedIn(t);
  save([first], [first]);
  const seen: (string | undefined)[] = [];
  const other = createServer((request, response) => {
    seen.push(request.headers.authorization);
    response.end("ok");
  });
  addNode(await listenOnFreePort(other));
  for (const command of ["ls", "ls"]) assert.deepEqual(await endpointsAfter(command), [first]);
  assert.deepEqual(seen, [undefined]);
});
