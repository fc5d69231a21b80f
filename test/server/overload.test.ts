import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { basic } from "../../client/base/headers.ts";
import { defaultApiLimits } from "../../node/api/options.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { until } from "../support/until.ts";
import { InProcessServer, root } from "./in-process-server.ts";

useCheapKeyDerivation();

test("Overload: a server that has turned a connection away lists the problem", async (t) => {
  t.mock.getter(defaultApiLimits, "connections", () => 4);
  const server = await InProcessServer.create(t);
  await server.start();
  const isListed = async () => {
    const headers = { authorization: basic(root.id, root.secret) };
    const response = await fetch(`${server.apiUrl}/v1/cluster`, { headers });
    return (await response.text()).includes('"code":"node-overloaded","severity":"warning"');
  };
  assert.equal(await isListed(), false);

  const sockets = Array.from({ length: 5 }, () => connect(server.ports.s3, "127.0.0.1").resume());
  await Promise.race(sockets.map((socket) => once(socket, "close")));
  for (const socket of sockets) socket.destroy();

  await until("the problem is listed", isListed);
});
