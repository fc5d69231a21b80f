import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { logIndex, newIncarnation } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { Address, MemberInfo } from "../../../node/catalog/model/types.ts";
import { createFounding } from "../../../node/consensus/membership/founding.ts";
import { RosterWatch } from "../../../node/consensus/membership/roster-watch.ts";
import type { Hello, Roster } from "../../../node/peers/calls/hello.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { member } from "../support/node-disk.ts";

const [n1, n2, n3, n4] = ["n1", "n2", "n3", "n4"].map(member) as [MemberInfo, MemberInfo, MemberInfo, MemberInfo];
const { clusterId, clusterName } = createFounding("test", [n1, n2, n3]);
const address = (port: number): Address => ({ host: "h", port });

function roster(applied: number, members: readonly MemberInfo[]): Roster {
  const records = members.map((info) => ({ ...info, state: "member" as const, membershipEpoch: logIndex(1) }));
  return { clusterId, clusterName, applied: logIndex(applied), members: records };
}

/** n1 with the roster that it had when it went away, and the current responses of its peers. */
class Away {
  readonly clock = new ManualClock();
  localRoster = roster(50, [n1, n2, n3]);
  hasLeader = false;
  readonly responses = new Map<number, Roster | Error | Promise<Hello>>();
  helloCount = 0;
  readonly fatal: unknown[] = [];
  readonly watch = new RosterWatch({
    self: n1,
    localRoster: () => this.localRoster,
    membersByLog: ({ members }) => members,
    hasLeader: () => this.hasLeader,
    addresses: () => [address(2), address(3)],
    hello: async ({ port }) => {
      this.helloCount += 1;
      const response = this.responses.get(port) ?? new DepositoError("peer-unreachable", "no node there");
      if (response instanceof Error) throw response;
      return response instanceof Promise ? response : { self: n2, roster: response };
    },
    clock: this.clock,
    logger: silentLogger,
    onFatal: (error) => this.fatal.push(error),
  });

  async second(): Promise<void> {
    this.clock.advance(1000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  ids(): readonly string[] {
    return this.watch.members().map(({ id }) => id);
  }
}

describe("roster watch", () => {
  test("without a leader it queries its peers immediately, and uses the newest roster until its own catches up", async () => {
    const away = new Away();
    away.responses.set(2, roster(60, [n1, n2, n3]));
    away.responses.set(3, roster(90, [n1, n3, n4]));
    away.watch.start();
    await away.second();
    assert.deepEqual(away.ids(), ["n1", "n3", "n4"]);
    away.localRoster = roster(89, [n1, n2, n3]);
    assert.deepEqual(away.ids(), ["n1", "n3", "n4"]);
    away.localRoster = roster(90, [n1, n3, n4]);
    assert.equal(away.watch.members(), away.localRoster.members);
    away.watch.stop();
    assert.deepEqual(away.fatal, []);
  });

  test("the peers' reason for refusing this node is exposed while none accepts it as a member and there is no leader", async () => {
    const away = new Away();
    for (const port of [2, 3]) away.responses.set(port, new DepositoError("not-a-member", `n${port}: another secret`));
    away.watch.start();
    await away.second();
    assert.equal(away.watch.refusal, "n2: another secret");
    away.hasLeader = true;
    assert.equal(away.watch.refusal, undefined);
    away.hasLeader = false;
    away.responses.set(3, roster(50, [n1, n2, n3]));
    await away.second();
    assert.equal(away.watch.refusal, undefined, "one peer accepts this node");
    away.watch.stop();
  });

  test("a roster that is not newer, or is from another cluster, is ignored", async () => {
    const away = new Away();
    away.responses.set(2, roster(50, [n4]));
    away.responses.set(3, { ...roster(90, [n4]), clusterId: createFounding("other", [n4]).clusterId });
    away.watch.start();
    await away.second();
    assert.deepEqual(away.ids(), ["n1", "n2", "n3"]);
    assert.deepEqual(away.fatal, []);
    away.watch.stop();
  });

  test("a newer roster without this incarnation means that the node was removed", async () => {
    for (const members of [
      [n2, n3],
      [{ ...n1, incarnation: newIncarnation() }, n2],
    ]) {
      const away = new Away();
      away.responses.set(2, roster(51, members));
      away.watch.start();
      await away.second();
      assert.ok(hasCode(away.fatal[0], "not-a-member"));
      away.watch.stop();
    }
  });

  test("no peer is queried while there is a leader", async () => {
    const away = new Away();
    away.hasLeader = true;
    away.watch.start();
    for (let seconds = 0; seconds < 5; seconds++) await away.second();
    assert.equal(away.helloCount, 0);
    away.hasLeader = false;
    await away.second();
    assert.equal(away.helloCount, 2);
    away.watch.stop();
    await away.second();
    assert.equal(away.helloCount, 2);
  });

  test("a peer that never responds does not delay the roster from another peer", async () => {
    const away = new Away();
    away.responses.set(2, new Promise<Hello>(() => undefined));
    away.responses.set(3, roster(90, [n1, n3, n4]));
    away.watch.start();
    await away.second();
    assert.deepEqual(away.ids(), ["n1", "n3", "n4"]);
    await away.second();
    assert.equal(away.helloCount, 2, "one poll at a time");
    away.watch.stop();
  });

  test("an unexpected error is fatal", async () => {
    const away = new Away();
    away.responses.set(2, new TypeError("a bug"));
    away.watch.start();
    await away.second();
    assert.ok(away.fatal[0] instanceof TypeError);
    away.watch.stop();
  });
});
