import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { until } from "../../support/until.ts";
import { replaceDirectory, siteOf } from "./site.ts";

useCheapKeyDerivation();

test("Changed machine: a rolled-back voter that has made more changes than it lost stays, although it had restarted", async (t) => {
  const { site, servers } = await siteOf(t, 2);
  const [voter, other] = servers;
  const snapshot = `${voter.directory}.snapshot`;
  await voter.stop();
  replaceDirectory(snapshot, voter.directory);
  await site.start(voter);
  await site.remove(voter);
  await site.healthy();
  for (const server of [other, voter]) await server.stop();
  await site.rollBack(voter, snapshot);

  await site.start(voter);
  for (const _ of [1, 2]) await site.remove(voter);
  await site.start(other);

  await until("one of the two stops", () => (voter.failure ?? other.failure) !== undefined);
  assert.equal(voter.failure, undefined);
  assert.match(other.failure ?? "", /has made more changes since/);
});
