/** Crosses what a machine comes back with, which machine it is, and the size of its cluster. */

import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { describe, type TestContext, test } from "node:test";
import { readServerDirectory } from "../../../node/server/directory/server-directory.ts";
import { type FullDisk, fullDisk } from "../../support/full-disk.ts";
import { until } from "../../support/until.ts";
import { TestMachine } from "../disks/support/test-machine.ts";
import { type InProcessServer, root } from "../in-process-server.ts";
import { type Endpoint, nodeOf, quickRepair, refusalOf, replaceDirectory, Site } from "./site.ts";

const newKey = { id: root.id, secret: "second password" };

interface Return {
  /** The whole of a machine with one disk comes back. */
  readonly machine: (site: Site, server: InProcessServer) => Promise<void>;
  /** The disk `b` of a machine with three comes back. */
  readonly disk: (site: Site, disks: Disks) => Promise<void>;
}

const returns: Readonly<Record<string, Return>> = {
  "a blank disk": {
    async machine(site, server) {
      const node = nodeOf(server);
      await server.stop();
      renameSync(server.directory, `${server.directory}.unmounted`);
      await site.start(server, { existing: true });
      assert.match(await refusalOf(server), /is empty, and --existing forbids a new store there\. Mount its disk/);
      if (site.machines.length === 1) {
        renameSync(`${server.directory}.unmounted`, server.directory);
        return await site.start(server, { existing: true });
      }
      await site.start(server);
      const message = await refusalOf(server);
      await site.start(server);
      assert.equal(server.failure, message);
      await site.reportsDown(server, node);
      await site.follow(server, message, /If the disk is gone/);
    },
    async disk(site, disks) {
      await disks.restart(() => replaceDirectory(disks.b));
      const [, folder = "", command] =
        /run mkdir (\S+), and remove the old node: (.*)/.exec(await disks.problem()) ?? [];
      assert.ok(await site.serves(disks));
      replaceDirectory(folder);
      await site.follow(disks, `run \`${command} --wait\``, /run/);
    },
  },

  "a clone": {
    async machine(site, server) {
      const clone = await site.newServer();
      await server.stop();
      replaceDirectory(clone.directory, server.directory);
      await site.start(server);
      await site.healthy();
      const join = await site.token(server);
      await site.start(clone, { join });
      const message = await refusalOf(clone);
      await site.healthy();
      site.machines.push(clone);
      await site.follow(clone, message, /If this machine is a clone|To add this machine/);
      if (message.includes("and then this command again")) await site.start(clone, { join });
    },
    async disk(_site, { machine, b, restart }) {
      await restart(async () => {
        replaceDirectory(machine.path("copy"), b);
        assert.match(await machine.refusal("a", "b", "c", "copy"), /so one is a copy: leave out the older one/);
      });
    },
  },

  "an older snapshot": {
    async machine(site, server) {
      const snapshot = `${server.directory}.snapshot`;
      await server.stop();
      replaceDirectory(snapshot, server.directory);
      await site.start(server);
      // A lone machine cannot know of later changes, so it is only expected to serve what the snapshot has.
      if (site.machines.length > 1) await site.deposit();
      await site.healthy();
      await server.stop();
      await site.rollBack(server, snapshot);
      await site.start(server);
      if (site.machines.length === 1) return;
      await site.serves(server);
      const message = await refusalOf(server);
      assert.match(message, /is an older copy/);
      await site.reportsDown(server, nodeOf(server));
      await site.follow(server, message, /If it is gone/);
    },
    async disk(site, disks) {
      const snapshot = disks.machine.path("snapshot");
      await disks.restart(() => replaceDirectory(snapshot, disks.b));
      await site.deposit();
      await site.healthy();
      await disks.restart(() => replaceDirectory(disks.b, snapshot));
      const problem = await disks.problem();
      assert.match(problem, /is an older copy/);
      await site.serves(disks);
      await site.follow(disks, problem, /If it is gone/);
    },
  },

  "a full disk": {
    async machine(site, server) {
      await server.stop();
      const { free } = await startFull(site, server);
      free();
    },
    async disk(site, { machine, b, restart }) {
      await machine.stop();
      await machine.start("a", "c");
      // Only a node in this process can be given a full disk without privileges.
      const server = await site.newServer();
      [server.directory, server.ports.peer] = [b, readServerDirectory(b).manifest.peerPort];
      await startFull(site, server);
      await restart(() => server.stop());
    },
  },

  "a new address": {
    async machine(site, server) {
      await server.stop();
      await server.changePorts();
      await site.start(server);
    },
    async disk(_site, { machine, restart }) {
      await restart(() => {
        machine.server.host = "127.0.0.2";
      });
    },
  },

  "an old password": {
    async machine(site, server) {
      const other = site.servers.find((each) => each !== server);
      await site.start(other ?? server, {}, newKey);
      await until(
        "the key is replaced",
        async () => (await site.send("GET", server, "/v1/clients", { key: newKey })).ok,
      );
      await site.start(server, {}, root);
      // On a lone machine the variables have changed, which is how an operator sets the key.
      const warning = other === undefined ? /replaced the root key/ : /were not applied/;
      await until("the server warns", () => warning.test(server.logged.join("\n")));
      if (other === undefined) return;
      assert.equal((await site.send("GET", server, "/v1/clients")).status, 401);
      site.rootKey = newKey;
    },
    async disk(site, { machine, restart }) {
      const [other] = site.servers;
      if (other === undefined) machine.rootKey = { clientId: newKey.id, secret: newKey.secret };
      else await site.start(other, {}, newKey);
      site.rootKey = newKey;
      if (other !== undefined) await site.deposit();
      await restart(() => undefined);
      if (other !== undefined) await machine.logged(/were not applied/);
    },
  },
};

/** Starts the server on a disk without a free byte. It must serve and delete, and say that it is full. */
async function startFull(site: Site, server: InProcessServer): Promise<FullDisk> {
  const full = fullDisk(server.directory);
  server.environment = { ...server.environment, disk: full.disk };
  await site.start(server);
  await until("the server serves every file", () => site.serves(server));
  await site.remove(server);
  assert.match((await site.status(server)).trouble ?? "", new RegExp(nodeOf(server)));
  return full;
}

/** Of two machines, only one votes. A fourth machine would not vote either. */
const subjects: readonly {
  readonly who: string;
  readonly size: number;
  readonly roles?: readonly ("voter" | "storage")[];
}[] = [
  { who: "the first machine", size: 1 },
  { who: "the first machine", size: 2 },
  { who: "the first machine", size: 3 },
  { who: "a joined voter", size: 2, roles: ["storage", "voter"] },
  { who: "a joined voter", size: 3 },
  { who: "a non-voter", size: 2 },
  { who: "a non-voter", size: 3, roles: ["voter", "voter", "storage"] },
];

describe("Changed machine", { concurrency: 4 }, () => {
  for (const size of [1, 2, 3])
    test(`one of several disks, of ${size} machines`, async (t) => {
      const site = new Site(t);
      const disks = await startDisks(t);
      site.machines.push(disks);
      await site.grow(size);
      await site.deposit();
      for (const [what, { disk }] of Object.entries(returns))
        await t.test(`with ${what}`, async () => {
          await disk(site, disks);
          await until("all disks are members", async () => (await site.status(disks)).nodes.length === size + 2);
          await site.deposit();
          await site.healthy();
        });
    });

  for (const [what, { machine }] of Object.entries(returns))
    for (const { who, size, roles = [] } of subjects)
      test(`${who} of ${size}, with ${what}`, async (t) => {
        const site = new Site(t);
        await site.grow(size);
        await site.setRoles(roles);
        await site.deposit();
        const server = site.servers.at(who === "the first machine" ? 0 : -1) as InProcessServer;
        await machine(site, server);
        await site.healthy();
        await site.deposit(server);
      });
});

interface Disks extends Endpoint {
  readonly machine: TestMachine;
  readonly b: string;
  /** Stops the machine, calls `change`, and starts it. */
  readonly restart: (change: () => void | Promise<void>) => Promise<void>;
  /** Why the log says that `b` is not in use. */
  readonly problem: () => Promise<string>;
}

async function startDisks(t: TestContext): Promise<Disks> {
  const machine = await TestMachine.create(t);
  machine.rootKey = { clientId: root.id, secret: root.secret };
  const start = () => machine.start("a", "b", "c", "--machine", "disks", "--config", quickRepair(machine.folder));
  await start();
  return {
    machine,
    b: machine.path("b"),
    directory: machine.path("a"),
    get apiUrl() {
      return `http://${machine.server.host}:${machine.apiPort}`;
    },
    restart: async (change) => {
      await machine.stop();
      await change();
      await start();
    },
    problem: async () => {
      const line = /\/b is not in use: ([^\n]*)"\}/;
      await machine.logged(line);
      return line.exec(machine.server.stderr)?.[1] ?? "";
    },
  };
}
