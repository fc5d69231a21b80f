/** What `table.long.test.ts` does not reach: machines that change together, and callers that must stop nothing. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { systemClock } from "../../../node/base/clock.ts";
import { type ClusterId, newClientId, newIncarnation, type Sha256 } from "../../../node/base/ids.ts";
import { noticeKeyOfRoot, sendNotice } from "../../../node/peers/invitations/member-notice.ts";
import { readServerDirectory } from "../../../node/server/directory/server-directory.ts";
import { slowHash } from "../../../node/service/access/chosen-secrets.ts";
import { node } from "../../storage/support.ts";
import { runDeposito } from "../../support/run-deposito.ts";
import { until } from "../../support/until.ts";
import { root } from "../in-process-server.ts";
import { refusalOf, replaceDirectory, siteOf } from "./site.ts";

test("Changed machine: a voter that was rolled back and has run alone gives way to the newer machine", async (t) => {
  const { site, servers } = await siteOf(t, 2);
  const [voter, other] = servers;
  const snapshot = `${voter.directory}.snapshot`;
  await site.run(voter, ["node", "set", "n2", "--machine", "rack-2", "--zone", "cellar"]);
  await voter.stop();
  replaceDirectory(snapshot, voter.directory);
  await site.start(voter);
  await site.deposit();
  await site.healthy();
  for (const server of [other, voter]) await server.stop();
  await site.rollBack(voter, snapshot);

  await site.start(voter);
  await site.start(other);

  const message = await refusalOf(voter);
  assert.match((await site.status(other)).trouble ?? "", /n1 runs on an older copy/);
  await site.follow(voter, message, /is an older copy/);
  await site.healthy();
  const { machine, zone } = (await site.status(voter)).nodes.find(({ id }) => id === "n2") ?? {};
  assert.deepEqual([machine, zone], ["rack-2", "cellar"]);
});

test("Changed machine: after all addresses have changed, one line reunites the machines", async (t) => {
  const { site, servers } = await siteOf(t, 3);
  const [first, ...others] = servers;
  for (const server of servers) await server.stop();
  for (const server of servers) await server.changePorts();

  await site.start(first);
  const join = await site.token(first, "--moved");
  for (const server of others) await site.start(server, { join });

  await site.healthy();
  const stranger = await site.newServer();
  await site.start(stranger, { join });
  assert.match(await refusalOf(stranger), /only tells a member where the cluster has moved/);
});

test("Changed machine: only a caller with the root key stops a new store, and --separate keeps it", async (t) => {
  const { site, servers } = await siteOf(t, 1);
  const [server] = servers;
  const keyId = newClientId();
  const standing = {
    lineage: [{ clusterId: randomUUID() as ClusterId, changes: 5 }],
    applied: 9,
    state: "working",
    hasSpreadVoters: true,
    isSeparate: false,
    hasRival: false,
  } as const;
  const notice = { cluster: "another", node: node("n1"), hasMajority: true, incarnation: newIncarnation(), standing };
  const call = (secretHash: Sha256) =>
    sendNotice(
      { host: "127.0.0.1", port: server.ports.peer },
      noticeKeyOfRoot({ keyId, secretHash }),
      notice,
      systemClock,
    );
  const [wrong, right] = [await slowHash(keyId, "another password"), await slowHash(keyId, root.secret)];

  await until("the server warns", async () => {
    await assert.rejects(call(wrong));
    return server.logged.some((line) => line.includes("keep calling this server"));
  });
  assert.ok(await site.serves(server));

  await until("the notice is taken", () => call(right).then(() => true));
  assert.match(await refusalOf(server), /the cluster another expects its node n1/);
  await site.start(server, { separate: true });
  await site.start(server);
  assert.ok(await site.serves(server));
});

test("Changed machine: a copy of a lone server starts beside its original, and says so", async (t) => {
  const { site, servers } = await siteOf(t, 1);
  const [original, copy] = [servers[0], await site.newServer()];
  await original.stop();
  replaceDirectory(copy.directory, original.directory);

  for (const server of [original, copy]) await site.start(server);

  assert.ok(await site.serves(copy));
  assert.match(copy.logged.join("\n"), /is a copy of node n1, which is running at/);
  const reset = (...flags: readonly string[]) => runDeposito(["reset", copy.directory, ...flags], { LC_ALL: "C" });
  assert.match((await reset()).stderr, /holds the node n1.*add --force/s);
  assert.match((await reset("--force")).stderr, /in use/);
  assert.match((await reset(`${copy.directory}-typo`, "--force")).stderr, /-typo does not exist/);
  const other = await site.newServer();
  await site.start(other);
  await other.stop();
  assert.match((await reset(other.directory, "--force")).stderr, /different clusters/);
  assert.equal(
    (await reset(other.directory, "--force", "--cluster", readServerDirectory(other.directory).manifest.cluster)).code,
    0,
  );
  assert.deepEqual(readdirSync(other.directory), []);
  assert.ok(await site.serves(copy));
});

test("Changed machine: a clone stays refused after a failed start, and after its invitation has expired", async (t) => {
  const { site, servers } = await siteOf(t, 2);
  const [first, original] = servers;
  const [clone, invited] = [await site.newServer(), await site.newServer()];
  const join = await site.token(first);
  await original.stop();
  for (const { directory } of [clone, invited]) replaceDirectory(directory, original.directory);

  await site.start(invited, { join });
  assert.match(await refusalOf(invited), /the token invites a new machine/);
  invited.environment = { ...invited.environment, clock: { ...systemClock, wallMs: () => Date.now() + 7_200_000 } };
  await site.start(invited, { join });
  assert.match(await refusalOf(invited), /the token invites a new machine/);

  await site.start(original);
  await site.start(clone, { consoleAddress: `127.0.0.1:${first.ports.api}` });
  assert.match(await refusalOf(clone), /in use/);
  await site.start(clone);
  assert.match(await refusalOf(clone), /is a copy of a node that runs elsewhere/);
});
