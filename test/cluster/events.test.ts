import assert from "node:assert/strict";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { OperatorClient } from "../../client/index.ts";
import { parseEvent, type ReceivedEvent } from "../simulator/checkers/events.ts";
import { startCluster } from "../support/cluster.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { freePorts } from "../support/free-ports.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { subscribeBucket } from "../support/subscribe-bucket.ts";

test("Events: each acknowledged change is delivered in order, through kill -9 of the leader and of all nodes", async (t) => {
  const received: ReceivedEvent[] = [];
  let isDown = false;
  const receiver = createServer((request, response) => {
    const respond = (body: string) => {
      const status = isDown ? 503 : request.headers.authorization === "Bearer the-token" ? 200 : 401;
      if (status === 200) received.push(parseEvent(body));
      response.writeHead(status).end();
    };
    text(request).then(respond, () => response.destroy());
  });
  const url = `http://127.0.0.1:${await listenOnFreePort(receiver)}/`;
  const [port = 0] = await freePorts(1);
  const cluster = await startCluster(t, {
    mapNodes: (nodes) => nodes.map((node, at) => (at === 0 ? { ...node, s3: { host: "127.0.0.1", port } } : node)),
  });
  const client = await cluster.registerClient();
  const endpoints = [cluster.node("n1").api];
  const operator = new OperatorClient({ endpoints, adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN });
  const { clientId } = client.credentials;
  const { arn } = await operator.webhooks.set("index", { url, token: "the-token", clientId });
  await subscribeBucket({ ...client.credentials, port }, "load", arn);
  const load = new DepositLoad({ client, nodes: ["n1", "n2", "n3"], writers: 4, replicas: 2, sizeBytes: 100 });
  t.after(() => load.stop());
  const until = (what: string, isTrue: () => boolean | Promise<boolean>) =>
    cluster.eventually(what, async () => (await isTrue()) || undefined);
  const untilMoreArrive = (count = received.length) => until("more events arrive", () => received.length > count + 50);

  await untilMoreArrive();
  const leader = await cluster.waitForLeader();
  await leader.kill();
  const { id: successor } = await cluster.waitForLeader(leader);
  await untilMoreArrive();
  isDown = true;
  const sizes = [1, 2, 3, 4, 5];
  for (const size of sizes)
    await until("a deposit succeeds", async () => {
      return (await client.deposit(successor, "load/replaced", "x".repeat(size), { replicas: 2 })).status < 300;
    });
  assert.notEqual((await client.deposit(successor, "load/refused", "x", { ifMatch: "*" })).status, 201);
  await Promise.all(cluster.members.map((member) => member.kill()));
  await load.stop();
  isDown = false;
  await cluster.start();
  const stored = (await client.allRecords("n1", "load/")).map(({ name }) => name);
  await until("the backlog is empty", async () => (await operator.webhooks.list())[0]?.backlog === 0);

  const firsts = [...Map.groupBy(received, ({ name, sequencer }) => sequencer + name).values()].flatMap(
    ([first]) => first ?? [],
  );
  const names = new Set(firsts.map(({ name }) => name));
  assert.deepEqual(names, new Set([...stored, ...load.acknowledged.keys()]));
  const replacements = firsts.filter(({ name }) => name === "load/replaced");
  assert.deepEqual(
    replacements.map(({ sizeBytes }) => sizeBytes),
    sizes,
  );
  const sequencers = replacements.map(({ sequencer }) => sequencer);
  assert.deepEqual(sequencers, sequencers.toSorted());
});
