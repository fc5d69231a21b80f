/** The rows of the table of changed machines in which a store is founded or restored, or forgets its members. */

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { readBackup } from "../../../node/backup/read.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { serverLayout } from "../../../node/server/directory/server-directory.ts";
import { restoreServer } from "../../../node/server/recovery/server-recovery.ts";
import { streamFile } from "../../../node/storage/system/atomic-file.ts";
import { until } from "../../support/until.ts";
import { type InProcessServer } from "../in-process-server.ts";
import { nodeOf, refusalOf, replaceDirectory, Site, siteOf } from "./site.ts";

const secretsOf = ({ directory }: InProcessServer) => serverLayout(directory).secrets;

async function backUp(site: Site, server: InProcessServer, ...flags: readonly string[]): Promise<string> {
  const path = join(server.folder, `${readdirSync(server.folder).length}.backup`);
  await site.run(server, ["backup", server.directory, "--out", path, ...flags]);
  return path;
}

/** Stops the server, and restores the backup into its directory. */
async function restore(site: Site, server: InProcessServer, from: string, ...flags: readonly string[]): Promise<void> {
  await server.stop();
  await site.run(server, ["restore", server.directory, "--from", from, ...flags]);
}

/** Asserts that the server has stopped before it announced itself, and that it does so again by itself. */
async function refusedAtOnce(site: Site, server: InProcessServer, expected: RegExp): Promise<string> {
  const message = server.failure ?? "";
  assert.match(message, expected);
  await site.start(server);
  assert.match(server.failure ?? "", expected);
  return message;
}

describe("Changed machine", { concurrency: 4 }, () => {
  for (const [size, index, disk] of [
    [3, 0, "a new disk with the old secrets"],
    [3, 2, "a new disk"],
    [3, 1, "its own disk"],
    [2, 1, "a new disk with the old secrets"],
  ] as const)
    test(`machine ${index + 1} of ${size}, restored on ${disk} beside its cluster`, async (t) => {
      const { site, servers } = await siteOf(t, size);
      const [server, other] = [servers[index], servers[index === 0 ? 1 : 0]];
      const [node, backup] = [nodeOf(server), await backUp(site, other)];
      if (index === 0) await site.deposit();
      await server.stop();
      if (disk !== "its own disk") replaceDirectory(server.directory);
      await restore(
        site,
        server,
        backup,
        "--replace",
        ...(disk.endsWith("secrets") ? ["--secrets", secretsOf(other)] : []),
      );

      await site.start(server);

      const message = await refusedAtOnce(site, server, /holds a second store/);
      await site.reportsDown(server, node);
      await site.follow(server, message.replace(" ID ", ` ${node} `), /To return the machine/);
      await site.healthy();
    });

  for (const restored of ["has taken writes", "is quiet"])
    test(`the dead voter of 2 returns, and the restored store ${restored}`, async (t) => {
      const { site, servers } = await siteOf(t, 2);
      const [voter, other] = servers;
      await site.healthy();
      for (const server of [voter, other]) await server.stop();
      await restore(site, other, await backUp(site, other, "--offline"), "--replace");
      await site.start(other);
      if (restored === "has taken writes") await site.deposit(other);
      else await until("the restored store serves", () => site.serves(other));

      await site.start(voter);

      const message = await refusedAtOnce(site, voter, /a store that has been replaced/);
      await site.start(voter, { separate: true });
      for (const server of [voter, other])
        await until("both name the other", async () => /another store/.test((await site.status(server)).trouble ?? ""));
      assert.ok(await site.serves(other));
      await voter.stop();
      await site.follow(voter, message, /To add the machine/);
      await site.healthy();
    });

  for (const writer of ["original", "restored"])
    test(`2 of 3 machines return after the third was restored, and only the ${writer} store has new writes`, async (t) => {
      const { site, servers } = await siteOf(t, 3);
      const [third, ...others] = servers;
      const backup = await backUp(site, third);
      if (writer === "original") await site.deposit();
      await site.healthy();
      for (const server of servers) await server.stop();
      await restore(site, third, backup, "--replace");
      await site.start(third);
      const write = () => site.send("PUT", third, "/v1/files/docs/late", { body: "x" });
      await until("the restored store serves", async () => (await site.send("GET", third, "/readyz")).ok);
      if (writer === "restored") assert.ok((await write()).ok);

      await Promise.all(others.map((server) => site.start(server)));

      if (writer === "restored") {
        await until("the old store loses its majority", () =>
          others.some(({ failure }) => /replaced/.test(failure ?? "")),
        );
        return assert.ok((await write()).ok);
      }
      assert.match(await refusalOf(third), /holds a second store/);
      for (const server of others) await until("the original serves", () => site.serves(server));
    });

  test("a restored store waits while a node of the old one runs", async (t) => {
    const { site, servers } = await siteOf(t, 2);
    const [voter, other] = servers;
    const backup = await backUp(site, voter);
    await restore(site, voter, backup, "--replace");

    const started = site.start(voter);

    const reasons = async () => await (await site.send("GET", voter, "/readyz")).text();
    await until("the restored store says why it waits", async () => /another store/.test(await reasons()));
    await other.stop();
    await started;
    assert.equal(other.failure, undefined);
    await until("the restored store serves", () => site.serves(voter));
  });

  test("a restore at another address only warns of its original, unless it must be an existing store", async (t) => {
    const { site, servers } = await siteOf(t, 2);
    const [rehearsal, backup] = [await site.newServer(), await backUp(site, servers[0])];
    await restore(site, rehearsal, backup, "--secrets", secretsOf(servers[0]));
    await site.start(rehearsal);
    assert.match(rehearsal.logged.join("\n"), /restored from is still running at/);
    assert.ok((await site.send("PUT", rehearsal, "/v1/files/docs/trial", { body: "x" })).ok);

    await restore(site, rehearsal, backup, "--replace");
    await site.start(rehearsal, { existing: true });

    await refusedAtOnce(site, rehearsal, /holds a second store/);
    await site.healthy();
  });

  for (const size of [2, 3])
    test(`the first machine of ${size}, with a snapshot from before the others joined`, async (t) => {
      const site = new Site(t);
      await site.grow(1);
      const [founder] = site.servers as [InProcessServer];
      const snapshot = `${founder.directory}.snapshot`;
      await founder.stop();
      replaceDirectory(snapshot, founder.directory);
      await site.start(founder);
      await site.grow(size);
      if (size === 2) await site.deposit();
      await site.healthy();
      await founder.stop();
      await site.rollBack(founder, snapshot);

      await site.start(founder, { existing: true });

      await site.follow(founder, await refusedAtOnce(site, founder, /is an older copy/), /If it is gone/);
      await site.healthy();
    });

  test("the first machine of 3, with an emptied data folder", async (t) => {
    const { site, servers } = await siteOf(t, 3);
    const [founder] = servers;
    await founder.stop();
    replaceDirectory(serverLayout(founder.directory).data);

    await site.start(founder, { existing: true });

    await site.follow(founder, await refusedAtOnce(site, founder, /has lost its node/), /If other machines/);
    await site.healthy();
  });

  for (const directory of ["a blank directory", "its own directory"])
    test(`a lone machine, with an interrupted restore into ${directory}`, async (t) => {
      const { site, servers } = await siteOf(t, 1);
      const [server] = servers;
      const backup = await backUp(site, server);
      await site.deposit();
      await server.stop();
      if (directory === "a blank directory") replaceDirectory(server.directory);
      let reads = 0;
      const read = (onRows: Parameters<typeof readBackup>[1]) =>
        readBackup(streamFile(backup), async (rows) => {
          await onRows(rows);
          if (reads > 1) throw new Error("interrupted");
        });
      const from = { name: backup, read: (onRows: Parameters<typeof read>[0]) => ((reads += 1), read(onRows)) };
      const request = {
        directory: server.directory,
        from,
        others: [],
        secrets: {},
        replace: true,
        logger: silentLogger,
      };
      await assert.rejects(restoreServer(request), /interrupted/);

      await site.start(server, { existing: true });

      if (directory === "its own directory") return await site.healthy();
      await refusedAtOnce(site, server, /a restore into it has not finished/);
      await restore(site, server, backup);
      await site.start(server, { existing: true });
      assert.equal((await site.send("GET", server, "/v1/records/docs/0")).status, 200);
    });

  test("a lone machine that has lost its manifest and its data founds no store", async (t) => {
    const { site, servers } = await siteOf(t, 1);
    const [server] = servers;
    await server.stop();
    const { manifest, data, state } = serverLayout(server.directory);
    for (const path of [manifest, data]) rmSync(path, { recursive: true });

    await site.start(server);

    assert.ok((await refusalOf(server)).includes(`rm -r ${state}`));
    rmSync(state, { recursive: true });
    mkdirSync(state);
    await site.start(server);
    assert.equal(server.failure, undefined);
  });

  test("all 3 machines, restored from an older backup and then from the metadata that this has saved", async (t) => {
    const { site, servers } = await siteOf(t, 3);
    const older = await backUp(site, servers[0]);
    await site.deposit();
    await site.healthy();
    const restoreAll = async (from: string) => {
      for (const server of servers) await server.stop();
      for (const server of servers) await restore(site, server, from, "--replace", "--with", "all");
      await Promise.all(servers.map((server) => site.start(server)));
    };

    await restoreAll(older);
    await until("the newer files are missing", async () => {
      const { ok, status } = await site.send("GET", servers[0], "/v1/files/docs/3");
      assert.ok(!ok, "a file that is newer than the backup is served");
      return status === 404;
    });
    const replaced = join(serverLayout(servers[0].directory).data, "replaced");
    await restoreAll(join(replaced, readdirSync(replaced).join()));

    await site.healthy();
  });
});
