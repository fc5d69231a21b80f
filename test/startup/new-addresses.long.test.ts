import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync } from "node:fs";
import { createServer } from "node:net";
import { type TestContext, test } from "node:test";
import type { ClusterStatusJson } from "../../client/wire.ts";
import type { Address } from "../../node/catalog/model/types.ts";
import { InProcessServer } from "../server/in-process-server.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { until } from "../support/until.ts";

useCheapKeyDerivation();

type Nodes = readonly [InProcessServer, InProcessServer, InProcessServer];

async function blankNodes(t: TestContext): Promise<Nodes> {
  const create = (id: string) => InProcessServer.configured(t, id);
  return [await create("n1"), await create("n2"), await create("n3")];
}

/** Starts `nodes` with a cluster file that lists `file`, each on a machine of its own. */
function serve(file: Nodes, nodes: readonly InProcessServer[] = file): void {
  for (const node of nodes) {
    node.failure = undefined;
    node.serve({}, { nodes: file.map(({ self }) => ({ ...self, machine: self.id })) });
  }
}

async function untilUp(nodes: readonly InProcessServer[]): Promise<void> {
  for (const node of nodes)
    await node.until(`${node.self.id} is ready, and sees ${nodes.length} nodes`, async () => {
      if (!(await node.request("GET", "/readyz")).ok) return false;
      const status = (await (await node.request("GET", "/v1/cluster")).json()) as ClusterStatusJson;
      return status.nodes.filter(({ state }) => state === "up").length === nodes.length;
    });
}

async function stop(nodes: readonly InProcessServer[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.stop()));
}

async function stoppedCluster(t: TestContext): Promise<Nodes> {
  const nodes = await blankNodes(t);
  serve(nodes);
  await untilUp(nodes);
  await stop(nodes);
  return nodes;
}

/** Nodes with new addresses, on copies of the directories. */
async function copyOf(t: TestContext, nodes: Nodes): Promise<Nodes> {
  const copies = await blankNodes(t);
  for (const at of [0, 1, 2] as const) cpSync(nodes[at].directory, copies[at].directory, { recursive: true });
  return copies;
}

async function assertRefused(copy: InProcessServer): Promise<void> {
  await until("the copy has ended", async () => copy.failure !== undefined || copy.logged.includes("serving"));
  assert.match(copy.failure ?? "it serves", /is a copy/);
}

async function countCalls(t: TestContext, { host, port }: Address): Promise<() => number> {
  let count = 0;
  const server = createServer((socket) => {
    count++;
    socket.destroy();
  }).listen(port, host);
  t.after(() => server.close());
  await once(server, "listening");
  return () => count;
}

test("New addresses: a copy refuses to start beside its original, also if that has moved before", async (t) => {
  const original = await copyOf(t, await stoppedCluster(t));
  serve(original);
  await untilUp(original);
  await stop(original);
  const copy = await copyOf(t, original);
  serve(original);
  await untilUp(original);

  serve(copy, copy.slice(0, 2));

  for (const node of copy.slice(0, 2)) await assertRefused(node);
  await untilUp(original);
});

test("New addresses: a copy finds an original that starts a moment later, and announces itself to nobody", async (t) => {
  const original = await stoppedCluster(t);
  const copy = await copyOf(t, original);
  serve(original, original.slice(1));
  await untilUp(original.slice(1));
  const asked = Promise.withResolvers<void>();
  const { network } = copy[0].environment;
  const peerClient: typeof network.peerClient = (options) => {
    const client = network.peerClient(options);
    const hello = client.hello.bind(client);
    client.hello = (address) => hello(address).finally(() => address.port === original[0].peer.port && asked.resolve());
    return client;
  };
  copy[0].environment = { ...copy[0].environment, network: { ...network, peerClient } };

  serve(copy, [copy[0]]);
  copy[0].onLog = (message) => message === "serving" && asked.resolve();
  await asked.promise;
  serve(original, [original[0]]);

  await assertRefused(copy[0]);
  await untilUp(original);
  await original[0].stop();
  const [atCopy, atOriginal] = [await countCalls(t, copy[0].peer), await countCalls(t, original[0].peer)];
  await until("the others have looked for n1 several times", async () => atOriginal() >= 10);
  assert.equal(atCopy(), 0);
});

test("New addresses: a copy that began while its original was stopped never calls it, not even after a restart", async (t) => {
  const original = await stoppedCluster(t);
  const copy = await copyOf(t, original);
  const started = copy.slice(0, 2);
  serve(copy, started);
  await untilUp(started);
  await stop(started);
  const [atCopy, atOriginal] = [await countCalls(t, copy[2].peer), await countCalls(t, original[2].peer)];

  serve(copy, started);

  await untilUp(started);
  await until("the copy has looked for n3 several times", async () => atCopy() >= 20);
  assert.equal(atOriginal(), 0);
});

test("New addresses: a refused copy starts once its original has stopped", async (t) => {
  const original = await stoppedCluster(t);
  const copy = await copyOf(t, original);
  serve(original);
  await untilUp(original);
  serve(copy);
  for (const node of copy) await assertRefused(node);
  await stop(original);

  serve(copy);

  await untilUp(copy);
});

test("New addresses: a copy that keeps restarting does not take the place of an original that pauses", async (t) => {
  const original = await stoppedCluster(t);
  const copy = await copyOf(t, original);
  serve(original);
  await untilUp(original);
  for (let starts = 0; starts < 10; starts++) {
    serve(copy, [copy[0]]);
    await assertRefused(copy[0]);
  }
  await original[0].stop();

  serve(copy, [copy[0]]);

  await until("the copy has ended", () => copy[0].failure !== undefined);
  serve(original, [original[0]]);
  await untilUp(original);
});

test("New addresses: most voters move in one step with the final file, and find the node that stays", async (t) => {
  const old = await stoppedCluster(t);
  const moved = await copyOf(t, old);
  serve(old, [old[2]]);
  await until("n3 serves", async () => old[2].logged.includes("serving"));

  serve(moved, moved.slice(0, 2));

  await untilUp([moved[0], moved[1], old[2]]);
});

test("New addresses: a node that was down while the others moved one at a time is found at its former address", async (t) => {
  const [old, moved] = [await stoppedCluster(t), await blankNodes(t)];
  serve(old, old.slice(0, 2));
  await untilUp(old.slice(0, 2));
  for (const at of [0, 1] as const) {
    await old[at].stop();
    cpSync(old[at].directory, moved[at].directory, { recursive: true });
    serve(moved, [moved[at]]);
    await untilUp([...moved.slice(0, at + 1), ...old.slice(at + 1, 2)]);
  }

  serve(old, [old[2]]);

  await untilUp([moved[0], moved[1], old[2]]);
});

test("New addresses: nodes move one at a time with the final file, and a moved node may restart meanwhile", async (t) => {
  const [old, moved] = [await stoppedCluster(t), await blankNodes(t)];
  serve(old);
  await untilUp(old);

  for (const at of [0, 1, 2] as const) {
    const running = [...moved.slice(0, at + 1), ...old.slice(at + 1)];
    await old[at].stop();
    cpSync(old[at].directory, moved[at].directory, { recursive: true });
    serve(moved, [moved[at]]);
    await untilUp(running);
    await moved[0].stop();
    serve(moved, [moved[0]]);
    await untilUp(running);
  }
});
