import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { formatToken, type InvitationToken, parseToken } from "../../../node/peers/invitations/token.ts";
import type { Environment } from "../../../node/startup/environment.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { freePorts } from "../../support/free-ports.ts";
import { InProcessServer, secrets } from "../in-process-server.ts";

useCheapKeyDerivation();

/** A running cluster of one node with a configuration file, as `deposito init` makes them. */
async function startCluster(t: TestContext, settings: object = {}, environment: Partial<Environment> = {}) {
  const node = (await InProcessServer.configured(t, "n1", settings)).serve(environment);
  await node.untilMembers(["n1"]);
  const operator = new OperatorClient({ endpoints: [node.apiUrl], adminToken: node.config.adminToken });
  return { node, operator, invite: async () => (await operator.invite()).token };
}

function newMachine(t: TestContext): Promise<InProcessServer> {
  return InProcessServer.create(t, { isMissing: true });
}

/** Returns the token with other addresses, which are not part of what its key protects. */
function redirected(token: string, port: number): string {
  return formatToken({ ...(parseToken(token) as InvitationToken), addresses: [{ host: "127.0.0.1", port }] });
}

test("Join: two machines join at the same time, one by DEPOSITO_JOIN, and the audit log names both", async (t) => {
  const { node, operator, invite } = await startCluster(t);
  const [second, third] = [await newMachine(t), await newMachine(t)];

  const [flag, variable] = [await invite(), await invite()];
  await Promise.all([second.start({}, { join: flag }), third.start({ DEPOSITO_JOIN: `${variable}\r\n` })]);

  await node.until("three nodes are up", async () => {
    const { nodes } = await operator.cluster();
    return nodes.map(({ id, state }) => `${id} ${state}`).join() === "n1 up,n2 up,n3 up";
  });
  const audited = () => readFileSync(join(node.folder, "audit.log"), "utf8");
  await node.until("the audit log is written", async () => audited().match(/add-node/g)?.length === 2);
  assert.equal(audited().match(/"route":"\/v1\/cluster\/invitations".*"status":201/g)?.length, 2);
  assert.equal(audited().match(/"change":"use-invitation".*"member":"n[23]","outcome":"done"/g)?.length, 2);
});

test("Join: the joiner gets the cluster's secrets and settings, and none of the secrets travel in clear", async (t) => {
  const settings = { cluster: "shop", defaultReplicas: 3, registration: "admin", peerEncryption: "off" };
  const { node, invite } = await startCluster(t, { ...settings, otherSecret: "the secret's successor" });
  const [port = 0] = await freePorts(1);
  const seen: Buffer[] = [];
  const proxy = createServer((socket) => {
    const upstream = connect(node.peer);
    for (const side of [socket, upstream]) side.on("data", (bytes: Buffer) => seen.push(bytes)).on("error", () => {});
    socket.pipe(upstream).pipe(socket);
  }).listen(port, "127.0.0.1");
  t.after(() => proxy.close());
  await once(proxy, "listening");
  const token = await invite();

  const { config } = await (await newMachine(t)).prepare({ join: redirected(token, port) });

  assert.partialDeepStrictEqual(config, { ...settings, ...secrets, otherSecret: "the secret's successor" });
  assert.deepEqual(config.join, [node.peer]);
  assert.ok(seen.length > 0);
  for (const bytes of [Buffer.concat(seen), Buffer.from(token.slice(4), "base64url")])
    for (const secret of Object.values(secrets)) assert.equal(bytes.includes(secret), false);
});

test("Join: a used, an expired and an altered token each have their own error, and change nothing", async (t) => {
  let aheadMs = 0;
  // The cluster's time is cached for a moment, which must have passed too.
  const monotonicMs = () => systemClock.monotonicMs() + Math.min(aheadMs, 200);
  const clock = { ...systemClock, monotonicMs, wallMs: () => Date.now() + aheadMs };
  const { operator, invite } = await startCluster(t, {}, { clock });
  const [used, expired] = [await invite(), (await operator.invite({ expiresInSeconds: 600 })).token];
  await (await newMachine(t)).prepare({ join: used });
  aheadMs = 900_000;
  const machine = await newMachine(t);

  for (const [token, message] of [
    [used, /cannot join: this invitation has already been used, by node n2/],
    [expired, /cannot join: this invitation has expired/],
    [`${used.slice(0, 20)}${used[20] === "A" ? "B" : "A"}${used.slice(21)}`, /incomplete or was altered/],
    ["", /incomplete or was altered/],
  ] as const)
    await assert.rejects(machine.prepare({ join: token }), message);

  assert.equal(existsSync(machine.directory), false);
  assert.equal((await machine.prepare({ join: await invite() })).self.id, "n3", "no node id was handed out meanwhile");
});

test("Join: another cluster at the token's address, and a directory of another cluster, are refused", async (t) => {
  const [issuer, twin] = [await startCluster(t), await startCluster(t)];
  const stranger = await startCluster(t, { secret: "the secret of another cluster" });
  const token = await issuer.invite();
  const machine = await newMachine(t);

  await assert.rejects(
    machine.prepare({ join: redirected(token, stranger.node.peer.port) }),
    /Another cluster or program/,
  );
  await assert.rejects(machine.prepare({ join: redirected(token, twin.node.peer.port) }), /is for the cluster .*, but/);
  assert.equal(existsSync(machine.directory), false);
  const { manifest } = (await machine.prepare({})).directory;
  await assert.rejects(machine.prepare({ join: token }), /already belongs to the cluster deposito-.*for another one/);

  assert.deepEqual((await machine.prepare({})).directory.manifest, manifest);
  assert.equal((await (await newMachine(t)).prepare({ join: token })).self.id, "n2");
});

test("Join: of two machines that race with one token exactly one wins, and the other has no directory", async (t) => {
  const token = await (await startCluster(t)).invite();
  const machines = [await newMachine(t), await newMachine(t)];

  const results = await Promise.allSettled(machines.map((machine) => machine.prepare({ join: token })));

  const errors = results.flatMap((result) => (result.status === "rejected" ? [String(result.reason)] : []));
  assert.equal(errors.length, 1);
  assert.match(errors.join(), /already been used/);
  assert.deepEqual(
    machines.map(({ directory }) => existsSync(directory)),
    results.map(({ status }) => status === "fulfilled"),
  );
});

test("Join: a machine that crashed before it stored the response redeems the same token again", async (t) => {
  const token = await (await startCluster(t)).invite();
  const machine = await newMachine(t);
  const first = (await machine.prepare({ join: token })).directory;
  const { state } = first.layout;
  for (const name of readdirSync(state)) if (name !== "join-attempt") rmSync(join(state, name), { recursive: true });

  assert.deepEqual((await machine.prepare({ join: token })).directory, first);
});

test("Join: at a later start, the token is harmless even while the cluster is down", async (t) => {
  const { node, invite } = await startCluster(t);
  const token = await invite();
  const machine = await newMachine(t);
  const { config } = await machine.prepare({ join: token });
  await node.stop();

  assert.deepEqual((await machine.prepare({ join: token })).config, config);
  const rotated = await machine.prepare({ join: token }, { DEPOSITO_SECRET: "a secret that came later" });
  assert.equal(rotated.self.id, "n2");
  await assert.rejects((await newMachine(t)).prepare({ join: token }), /does not answer.*ECONNREFUSED.*own machine/);
});

test("Join: a machine that the cluster cannot reach, or that has other secrets, is told so and can try again", async (t) => {
  const token = await (await startCluster(t)).invite();
  const machine = await newMachine(t);

  await assert.rejects(
    machine.prepare({ join: token, advertise: "127.0.0.2" }),
    /cannot reach this machine \(127.0.0.2:/,
  );
  assert.equal(existsSync(machine.directory), false);
  const environment = { DEPOSITO_ADMIN_TOKEN: "a token of the operator's own" };
  await assert.rejects(machine.prepare({ join: token }, environment), /DEPOSITO_ADMIN_TOKEN is set to another value/);

  assert.equal((await machine.prepare({ join: token })).self.id, "n2");
});

test("Join: a machine whose S3 port is taken does not spend the token", async (t) => {
  const { node, invite } = await startCluster(t);
  const token = await invite();
  const machine = await newMachine(t);

  await assert.rejects(
    machine.prepare({ join: token, address: new URL(node.apiUrl).host }),
    /the S3 port .* is in use/,
  );

  assert.equal(existsSync(machine.directory), false);
  assert.equal((await (await newMachine(t)).prepare({ join: token })).self.id, "n2");
});

test("Join: a token outlasts a restart of its node, and its use is refused by every member", async (t) => {
  const { node, invite } = await startCluster(t);
  const token = await invite();
  await node.stop();
  await node.serve().untilMembers(["n1"]);
  const second = await newMachine(t);
  await second.start({}, { join: token });

  const again = (await newMachine(t)).prepare({ join: redirected(token, second.ports.peer) });

  await assert.rejects(again, /already been used, by node n2/);
});
