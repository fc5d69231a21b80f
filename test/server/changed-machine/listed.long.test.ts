/** The table of changed machines for servers that are started with a list of peers. Nobody runs a command to heal them. */

import assert from "node:assert/strict";
import { existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { until } from "../../support/until.ts";
import { InProcessServer, root, rootVariables } from "../in-process-server.ts";
import { nodeOf, refusalOf, replaceDirectory, Site } from "./site.ts";

useCheapKeyDerivation();

const newKey = { id: root.id, secret: "second password" };
type Three = readonly [InProcessServer, InProcessServer, InProcessServer];

/** The servers are in the order in which they have joined. */
async function listedSite(t: TestContext) {
  const site = new Site(t);
  await site.list(3);
  await site.healthy();
  await site.deposit();
  const servers = site.servers.toSorted((one, other) => nodeOf(one).localeCompare(nodeOf(other)));
  return { site, servers: servers as unknown as Three };
}

/** Waits until the server is live, and not ready for this reason. */
async function waitsWith(site: Site, server: InProcessServer, reason: RegExp): Promise<void> {
  await until(`it says ${reason}`, async () => reason.test(await (await site.send("GET", server, "/readyz")).text()));
  assert.equal((await site.send("GET", server, "/livez")).status, 200);
}

/** Waits until the server lists `count` problems with this code, and returns all its problems. */
async function reports(site: Site, server: InProcessServer, code: string, count = 1) {
  const problems = async () => (await site.status(server)).problems ?? [];
  await until(
    `it reports ${code}`,
    async () => (await problems()).filter((each) => each.code === code).length === count,
  );
  return await problems();
}

const isBlank = (server: InProcessServer) => readdirSync(server.directory).length === 0;

/** Asserts that the server waits for this reason, instead of joining. */
async function staysBlank(site: Site, server: InProcessServer, reason: RegExp): Promise<void> {
  const reasons = async () => await (await site.send("GET", server, "/readyz")).text();
  await until(`it says ${reason}`, async () => !isBlank(server) || reason.test(await reasons()));
  assert.ok(isBlank(server));
}

async function unmount(server: InProcessServer): Promise<void> {
  await server.stop();
  renameSync(server.directory, `${server.directory}.unmounted`);
  replaceDirectory(server.directory);
}

async function mount(server: InProcessServer): Promise<void> {
  await server.stop();
  renameSync(server.directory, `${server.directory}.hidden`);
  renameSync(`${server.directory}.unmounted`, server.directory);
}

const returns: Readonly<Record<string, (site: Site, server: InProcessServer) => Promise<void>>> = {
  async "a blank disk"(site, server) {
    await unmount(server);
    await site.launch(server);
  },

  async "its volume, after another node has taken its place"(site, server) {
    const node = nodeOf(server);
    await unmount(server);
    await site.launch(server);
    await site.healthy();
    await site.deposit(server);
    await site.healthy();
    await mount(server);
    await site.launch(server);
    await until("its old data is put aside", () => existsSync(join(server.directory, ".deposito", `removed-${node}`)));
  },

  async "its volume, which has the only replica of a file"(site, server) {
    const node = nodeOf(server);
    const path = "/v1/files/docs/single";
    const isThere = async () => {
      await site.send("DELETE", server, path);
      const record = await (
        await site.send("PUT", server, path, { body: "single", more: { "deposito-replicas": "1" } })
      ).text();
      return record.includes(`"${node}"`);
    };
    await until("the file is on this machine", isThere);
    await unmount(server);
    await site.launch(server);
    await until("the new node serves the other files", () => site.serves(server));
    await site.reportsDown(server, node);
    await mount(server);
    await site.launch(server);
    await site.healthy();
    assert.deepEqual([nodeOf(server), await (await site.send("GET", server, path)).text()], [node, "single"]);
  },

  async "an older snapshot"(site, server) {
    const snapshot = `${server.directory}.snapshot`;
    await server.stop();
    replaceDirectory(snapshot, server.directory);
    await site.launch(server);
    await site.deposit();
    await site.healthy();
    await server.stop();
    await site.rollBack(server, snapshot);
    await site.launch(server);
    assert.match(await refusalOf(server), /is an older copy/);
    await site.run(server, ["reset", server.directory, "--force"]);
    await site.launch(server);
  },

  async "a blank disk and an old password"(site, server) {
    const [changed] = site.servers.filter((each) => each !== server) as [InProcessServer];
    site.rootKey = newKey;
    await site.launch(changed);
    await site.deposit(changed);
    await unmount(server);
    await site.launch(server, {}, rootVariables(root));
    await waitsWith(site, server, /(?=.*has another root key)(?=.*not the cluster's present one)/);
    await site.launch(server);
  },
};

describe("List of peers", { concurrency: 2 }, () => {
  for (const [what, comeBack] of Object.entries(returns))
    for (const [who, index] of [
      ["the founder", 0],
      ["a joined machine", 2],
    ] as const)
      test(`${who} comes back with ${what}`, async (t) => {
        const { site, servers } = await listedSite(t);
        await comeBack(site, servers[index]);
        await site.healthy();
        await site.deposit(servers[index]);
      });

  test("blank machines found no store, and write nothing, while one machine is silent or has no majority", async (t) => {
    const { site, servers } = await listedSite(t);
    const [first, second, kept] = site.servers.toSorted((one, other) =>
      one.s3Url.localeCompare(other.s3Url),
    ) as unknown as Three;
    await kept.stop();
    for (const server of [first, second]) await unmount(server);
    for (const server of [first, second]) await site.launch(server);
    await waitsWith(site, first, /waiting for the other machines \([^;]*ECONNREFUSED[^;]*\)/);
    await site.launch(kept);
    await waitsWith(site, first, /waiting for the other machines \([^;]*(?:leader|majority)[^;]*/);
    assert.deepEqual([readdirSync(first.directory), readdirSync(second.directory)], [[], []]);
    const steps = (await reports(site, kept, "voters-blank")).flatMap(({ steps }) => steps.map(({ code }) => code));
    assert.deepEqual(steps.slice(0, 2), ["mount-disks", "restore-cluster"]);
    assert.ok(!steps.includes("start-nodes"), steps.join());
    assert.match(await (await site.send("GET", kept, "/v1/files/docs/0")).text(), /came back empty/);
    for (const server of [first, second]) await mount(server);
    for (const server of [first, second]) await site.launch(server);
    await site.healthy();
    assert.deepEqual(servers.map(nodeOf), ["n1", "n2", "n3"]);
  });

  test("a removed node whose disk is unmounted just before it rejoins leaves the mount point blank", async (t) => {
    const { site, servers } = await listedSite(t);
    const [, , server] = servers;
    await unmount(server);
    await site.launch(server);
    await site.healthy();
    await mount(server);
    // This message is logged after the old node has stopped, and before the directory is locked again.
    const isRejoin = (message: string) => message.includes("joining as a new node");
    server.onLog = (message) => {
      if (isRejoin(message)) replaceDirectory(server.directory);
    };

    await site.launch(server);

    await until("it begins to rejoin", () => server.logged.some(isRejoin));
    await until("it gives up or writes", () => server.failure !== undefined || !isBlank(server));
    assert.deepEqual(readdirSync(server.directory), []);
    assert.match(await refusalOf(server), /no longer holds its node/);
  });

  test("a machine that has received nothing from a store that is gone is named, with the way out", async (t) => {
    const site = new Site(t);
    await site.list(2);
    await site.healthy();
    const [founder, invited] = site.servers.toSorted((one, other) =>
      nodeOf(one).localeCompare(nodeOf(other)),
    ) as unknown as Three;
    await invited.stop();
    for (const name of ["data", "last-start.json"])
      rmSync(join(invited.directory, ".deposito", name), { recursive: true });
    await unmount(founder);

    for (const server of site.servers) await site.launch(server);

    await waitsWith(site, founder, /has received nothing from it.*deposito reset/);
    await invited.stop();
    await site.run(invited, ["reset", invited.directory, "--force"]);
    await site.launch(invited);
    await site.healthy();
  });

  test("a machine that was started alone grows into a list, and can still invite", async (t) => {
    const site = new Site(t);
    await site.grow(1);
    await site.deposit();
    const [alone] = site.servers as [InProcessServer];
    const [added] = (await site.list(2)) as [InProcessServer];
    await waitsWith(site, added, /was started without a list/);
    await site.launch(alone);
    await site.healthy();
    await site.grow(4);
  });

  test("a founder that was rolled back to before the others joined, and has run on, does not remove them", async (t) => {
    const site = new Site(t);
    await site.grow(1);
    const [founder] = site.servers as [InProcessServer];
    const snapshot = `${founder.directory}.snapshot`;
    await founder.stop();
    replaceDirectory(snapshot, founder.directory);
    const others = await site.list(2);
    await site.launch(founder);
    await site.healthy();
    await site.deposit();
    const nodes = others.map(nodeOf);
    for (const server of site.servers) await server.stop();
    await site.rollBack(founder, snapshot);
    await site.start(founder);
    // More log entries than the cluster has.
    for (let index = 0; index < 60; index++)
      assert.ok((await site.send("PUT", founder, `/v1/files/docs/fork-${index}`, { body: "x" })).ok);

    for (const server of others) await site.launch(server);

    for (const server of others) await until("it is ready", async () => (await site.send("GET", server, "/readyz")).ok);
    assert.deepEqual(others.map(nodeOf), nodes);
    for (const server of others) await until("it serves the cluster's files", () => site.serves(server));

    for (const server of site.servers) await reports(site, server, "rival-store");
    const [added] = (await site.list(1)) as [InProcessServer];
    await staysBlank(site, added, /another store/);
  });

  test("a restored store invites no blank machine while a node of the old one runs", async (t) => {
    const { site, servers } = await listedSite(t);
    const [restored, blank, old] = servers;
    const backup = join(restored.folder, "metadata.backup");
    await site.run(restored, ["backup", restored.directory, "--out", backup]);
    await restored.stop();
    await unmount(blank);
    await site.run(restored, ["restore", restored.directory, "--from", backup, "--replace"]);
    await waitsWith(site, old, /leader|majority/);
    await site.launch(restored);
    await waitsWith(site, restored, /another store/);

    await site.launch(blank);

    await staysBlank(site, blank, /has a store, and is starting/);
    await old.stop();
    await until("it joins the restored store", () => !isBlank(blank));
  });

  test("machines that each ran alone report each other, and merge into the store that is kept", async (t) => {
    const site = new Site(t);
    for (const _ of [1, 2, 3]) site.machines.push(await site.newServer());
    const [kept, other, third] = site.servers as unknown as Three;
    for (const server of site.servers) await site.start(server);
    await site.deposit(kept);
    for (const server of [kept, other]) await site.launch(server);
    await reports(site, kept, "listed-machine-refuses");
    // This machine asks nobody, and learns from being asked.
    await third.launch([third]);
    for (const server of site.servers) await reports(site, server, "other-store", 2);

    for (const server of [other, third]) await unmount(server);
    for (const server of [other, third]) await site.launch(server);
    await site.healthy();
  });

  test("machines that all have new addresses meet by themselves, and leave out a node that runs twice", async (t) => {
    const { site, servers } = await listedSite(t);
    const [original, second] = servers;
    for (const server of servers) await server.stop();
    for (const server of servers) await server.changePorts();
    const copy = await site.newServer();
    replaceDirectory(copy.directory, original.directory);
    site.machines.push(copy);
    for (const server of [copy, original]) await site.launch(server);
    for (const server of [copy, original]) await reports(site, server, "node-duplicated");
    for (const server of servers.slice(1)) await site.launch(server);
    await site.deposit(second);
    await reports(site, second, "node-duplicated");
    assert.equal((await site.status(copy)).leader, null);

    await copy.stop();
    site.machines.pop();
    await site.healthy();
  });

  test("with a shared secret, the root key admits no machine", async (t) => {
    const site = new Site(t);
    site.machines.push(await site.newServer(), await site.newServer());
    const [one, other] = site.servers as [InProcessServer, InProcessServer];
    const variables = { ...rootVariables(), DEPOSITO_JOIN_SECRET: "sixteen characters" };
    await site.launch(one, {}, variables);
    await site.launch(other);
    await waitsWith(site, other, /another root key or DEPOSITO_JOIN_SECRET/);
    await site.launch(other, {}, variables);
    await site.healthy();
  });

  test("while the backup is protected, only a shared secret admits a machine", async (t) => {
    const { site, servers } = await listedSite(t);
    const store = await InProcessServer.create(t);
    await store.start({ ...rootVariables(), DEPOSITO_BUCKETS: "lent" });
    const { id, secret } = site.rootKey;
    const { remotes } = new OperatorClient({ endpoints: [servers[0].apiUrl], clientId: id, secret });
    const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
    await remotes.add({ name: "offsite", address: `${store.s3Url}/lent`, credentials, backup: true });

    await unmount(servers[2]);
    await site.launch(servers[2]);
    await waitsWith(site, servers[2], /backup is protected.*DEPOSITO_JOIN_SECRET/);

    const variables = { ...rootVariables(), DEPOSITO_JOIN_SECRET: "sixteen characters" };
    for (const server of servers) await site.launch(server, {}, variables);
    await site.healthy();
  });

  test("a longer list adds a machine; once removed, it stays out until it is started again", async (t) => {
    const { site, servers } = await listedSite(t);
    const [added] = (await site.list(1)) as [InProcessServer];
    await site.healthy();
    await site.run(servers[0], ["node", "remove", nodeOf(added), "--wait"]);
    await waitsWith(site, added, /was removed from the cluster: take its disk .* stop this machine if it has no other/);
    site.machines.pop();
    await site.healthy();
    site.machines.push(added);
    await site.launch(added);
    await site.healthy();
  });
});
