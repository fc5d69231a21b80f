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
  const standing = members.map((facts) => ({ ...facts, state: "member" as const, life: logIndex(1) }));
  return { clusterId, clusterName, applied: logIndex(applied), members: standing };
}

/** n1 with the roster that it had when it went away, and the current responses of its peers. */
class Away {
  readonly clock = new ManualClock();
  own = roster(50, [n1, n2, n3]);
  hasLeader = false;
  readonly answers = new Map<number, Roster | Error | Promise<Hello>>();
  asked = 0;
  readonly fatal: unknown[] = [];
  readonly watch = new RosterWatch({
    self: n1,
    localRoster: () => this.own,
    membersByLog: ({ members }) => members,
    hasLeader: () => this.hasLeader,
    addresses: () => [address(2), address(3)],
    hello: async ({ port }) => {
      this.asked += 1;
      const answer = this.answers.get(port) ?? new DepositoError("peer-unreachable", "no node there");
      if (answer instanceof Error) throw answer;
      return answer instanceof Promise ? answer : { self: n2, roster: answer };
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
    away.answers.set(2, roster(60, [n1, n2, n3]));
    away.answers.set(3, roster(90, [n1, n3, n4]));
    away.watch.start();
    await away.second();
    assert.deepEqual(away.ids(), ["n1", "n3", "n4"]);
    away.own = roster(89, [n1, n2, n3]);
    assert.deepEqual(away.ids(), ["n1", "n3", "n4"]);
    away.own = roster(90, [n1, n3, n4]);
    assert.equal(away.watch.members(), away.own.members);
    away.watch.stop();
    assert.deepEqual(away.fatal, []);
  });

  test("the peers' reason for refusing this node is exposed while none accepts it as a member and there is no leader", async () => {
    const away = new Away();
    for (const port of [2, 3]) away.answers.set(port, new DepositoError("not-a-member", `n${port}: another secret`));
    away.watch.start();
    await away.second();
    assert.equal(away.watch.refusal, "n2: another secret");
    away.hasLeader = true;
    assert.equal(away.watch.refusal, undefined);
    away.hasLeader = false;
    away.answers.set(3, roster(50, [n1, n2, n3]));
    await away.second();
    assert.equal(away.watch.refusal, undefined, "one peer accepts this node");
    away.watch.stop();
  });

  test("a roster that is not newer, or is from another cluster, is ignored", async () => {
    const away = new Away();
    away.answers.set(2, roster(50, [n4]));
    away.answers.set(3, { ...roster(90, [n4]), clusterId: createFounding("other", [n4]).clusterId });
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
      away.answers.set(2, roster(51, members));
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
    assert.equal(away.asked, 0);
    away.hasLeader = false;
    await away.second();
    assert.equal(away.asked, 2);
    away.watch.stop();
    await away.second();
    assert.equal(away.asked, 2);
  });

  test("a peer that never responds does not delay the roster from another peer", async () => {
    const away = new Away();
    away.answers.set(2, new Promise<Hello>(() => undefined));
    away.answers.set(3, roster(90, [n1, n3, n4]));
    away.watch.start();
    await away.second();
    assert.deepEqual(away.ids(), ["n1", "n3", "n4"]);
    await away.second();
    assert.equal(away.asked, 2, "one poll at a time");
    away.watch.stop();
  });

  test("an unexpected error is fatal", async () => {
    const away = new Away();
    away.answers.set(2, new TypeError("a bug"));
    away.watch.start();
    await away.second();
    assert.ok(away.fatal[0] instanceof TypeError);
    away.watch.stop();
  });
});
