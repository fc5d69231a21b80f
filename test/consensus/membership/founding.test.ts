import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import {
  type BackupId,
  type LogIndex,
  logIndex,
  type NodeId,
  newIncarnation,
  parseNodeId,
} from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { foundingWrites } from "../../../node/catalog/apply/apply.ts";
import { currentLevel, firstLevel } from "../../../node/catalog/model/level.ts";
import type { Address, CatalogView, Founding, MemberInfo, MemberState } from "../../../node/catalog/model/types.ts";
import { keyText } from "../../../node/catalog/tables/keys.ts";
import { readLevel } from "../../../node/catalog/tables/read-rows.ts";
import {
  agreeOnFounding,
  askUntilAdded,
  createFounding,
  type FoundOrJoin,
} from "../../../node/consensus/membership/founding.ts";
import type { Hello, Roster } from "../../../node/peers/calls/hello.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { ManualClock } from "../../support/manual-clock.ts";

function member(id: string, port: number): MemberInfo {
  const address = { host: "127.0.0.1", port };
  return {
    id: parseNodeId(id) as NodeId,
    incarnation: newIncarnation(),
    role: "voter",
    zone: "a",
    api: { host: "127.0.0.1", port: port + 1000 },
    peer: address,
  };
}

/** The roster that a member reports for a cluster of `members`. */
function rosterOf(
  founding: Founding,
  members: readonly (MemberInfo & {
    readonly state?: MemberState;
    readonly membershipEpoch?: LogIndex;
  })[] = founding.members,
  applied = 1,
): Roster {
  const { clusterId, clusterName } = founding;
  const records = members.map((each) => ({ state: "member" as const, membershipEpoch: logIndex(1), ...each }));
  return { clusterId, clusterName, applied: logIndex(applied), members: records };
}

const [n1, n2, n3] = [member("n1", 1), member("n2", 2), member("n3", 3)] as const;

function catalogOf(founding: Founding): CatalogView {
  const { writes } = foundingWrites(founding);
  return { get: (wanted) => writes.find(({ key }) => keyText(key) === keyText(wanted))?.value };
}

/** Seed nodes that reach each other through `hellos`. */
class Seeds {
  readonly hellos = new Map<number, Hello>();
  readonly logged: string[] = [];
  readonly reasons = new Set<string>();
  readonly #clock = new AutoAdvancingClock();
  /** How long each seed waits for the others before the test aborts it. */
  timeoutMs = 3_600_000;
  /** The configured cluster name of the seeds that start next. */
  clusterName = "test";
  #helloCount = 0;
  #onHello: () => void = () => undefined;

  /** Resolves when the waiting seeds have polled each other `count` more times. */
  async rounds(count: number): Promise<void> {
    const enough = this.#helloCount + 2 * count;
    await new Promise<void>((resolve) => {
      this.#onHello = () => {
        if (this.#helloCount >= enough) resolve();
      };
    });
  }

  /** Starts `self`, asserts that it founds the cluster, and returns the founding. */
  async found(self: MemberInfo, seeds?: readonly MemberInfo[]): Promise<Founding> {
    const decision = await this.start(self, seeds);
    assert.equal(decision.type, "found");
    return (decision as Extract<FoundOrJoin, { type: "found" }>).founding;
  }

  start(self: MemberInfo, seeds: readonly MemberInfo[] = [n1, n2, n3], restored?: BackupId): Promise<FoundOrJoin> {
    const enough = new AbortController();
    this.#clock.after(this.timeoutMs, () => enough.abort(new Error("enough")));
    return agreeOnFounding({
      clusterName: this.clusterName,
      self,
      restored,
      seeds,
      setHello: (hello) => this.hellos.set(self.peer.port, hello),
      onWaiting: (reason) => this.reasons.add(reason),
      hello: async ({ port }: Address) => {
        this.#helloCount += 1;
        this.#onHello();
        const hello = this.hellos.get(port);
        if (hello === undefined) throw new DepositoError("peer-unreachable", `no node at ${port}`);
        return hello;
      },
      clock: this.#clock,
      logger: Object.assign(Object.create(silentLogger), {
        info: (_: unknown, text: string) => this.logged.push(text),
        warn: (fields: object, text: string) => this.logged.push(`${JSON.stringify(fields)} ${text}`),
      }),
      signal: enough.signal,
    });
  }
}

const backup = "0123456789abcdef".repeat(2) as BackupId;

describe("founding from a backup", () => {
  test("seeds restored from the same backup found the same cluster, with a different id than without the backup", async () => {
    const seeds = new Seeds();
    const all = [n1, n2, n3];
    const decisions = await Promise.all(all.map((self) => seeds.start(self, all, backup)));
    for (const decision of decisions)
      assert.deepEqual(decision, { type: "found", founding: createFounding("test", all, backup) });
    assert.notEqual(createFounding("test", all, backup).clusterId, createFounding("test", all).clusterId);
  });

  test("no node founds while one has a different backup or none, and each names the nodes that differ", async () => {
    for (const other of [undefined, "f".repeat(32) as BackupId]) {
      const seeds = new Seeds();
      seeds.timeoutMs = 60_000;
      const waiting = [
        seeds.start(n1, [n1, n2, n3], backup),
        seeds.start(n2, [n1, n2, n3], backup),
        seeds.start(n3, [n1, n2, n3], other),
      ];
      const rejections = waiting.map((each) => assert.rejects(each, /enough/));
      await Promise.all(rejections);
      assert.ok(
        seeds.logged.some(
          (text) => text.startsWith('{"nodes":["n3"]}') && text.includes("were not restored from the same backup"),
        ),
      );
      assert.ok(seeds.logged.some((text) => text.startsWith('{"nodes":["n1","n2"]}')));
      assert.ok([...seeds.reasons].some((reason) => reason.includes("n3 were not restored from the same backup")));
    }
  });

  test("a late seed founds the same cluster as the others; lost nodes of the previous cluster are ignored", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2], backup);
    const roster = rosterOf(founding, [n1, n2, { ...n3, state: "lost" }], 900);
    seeds.hellos.set(1, { self: n1, roster });
    assert.deepEqual(await seeds.start(n2, [n1, n2], backup), { type: "found", founding });
  });

  test("a seed that starts after a membership change joins the cluster, which has all later changes", async () => {
    const founding = createFounding("test", [n1, n2, n3], backup);
    const n4 = { ...member("n4", 4), membershipEpoch: logIndex(900) };
    for (const members of [
      [n1, n2, n3, n4],
      [n1, n2, { ...n3, membershipEpoch: logIndex(900) }],
    ]) {
      const seeds = new Seeds();
      const roster = rosterOf(founding, members, 901);
      seeds.hellos.set(1, { self: n1, roster });
      assert.deepEqual(await seeds.start(n3, [n1, n2, n3], backup), { type: "join", roster });
    }
  });

  test("a restored node that is not a member of the running cluster waits to be added; the backup does not replace the cluster", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2]);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(founding) });
    const decision = seeds.start(n3, [n1, n2, n3], backup);
    await seeds.rounds(2);
    assert.ok(seeds.logged.every((text) => text.startsWith("not in the cluster yet: add this node")));
    const roster = rosterOf(founding, [n1, n2, { ...n3, membershipEpoch: logIndex(7) }], 7);
    seeds.hellos.set(1, { self: n1, roster });
    assert.deepEqual(await decision, { type: "join", roster });
  });

  test("a restored node that a running cluster knows by another directory exits, and warns against restoring that cluster", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, { ...n2, incarnation: newIncarnation() }, n3]);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(founding) });
    await assert.rejects(
      seeds.start(n2, [n1, n2, n3], backup),
      (error) =>
        hasCode(error, "data-directory-foreign") &&
        /Do not restore that cluster again: .* deposito node remove n2/.test(error.message),
    );
  });
});

describe("founding", () => {
  test("all seeds agree on the roster, in whatever order they start", async () => {
    const seeds = new Seeds();
    const foundings = await Promise.all([seeds.found(n3), seeds.found(n1), seeds.found(n2)]);
    assert.deepEqual(foundings[0], foundings[1]);
    assert.deepEqual(foundings[1], foundings[2]);
    assert.deepEqual(
      foundings[0]?.members.map(({ id }) => id),
      ["n1", "n2", "n3"],
    );
  });

  test("a cluster is not founded until every seed has responded", async () => {
    const seeds = new Seeds();
    let founded = false;
    const early = seeds.found(n1).then(() => (founded = true));
    await seeds.found(n2, [n1, n2]);
    assert.equal(founded, false);
    await Promise.all([seeds.found(n3), early]);
  });

  test("a late seed founds with the initial roster as long as that has not changed", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2, n3]);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(founding, founding.members, 700) });
    assert.deepEqual(await seeds.found(n2), founding);
  });

  test("a late seed founds at the level of the other seeds, not at the level of its own release", async () => {
    const seeds = new Seeds();
    const released = createFounding("test", [n1, n2, n3], undefined, firstLevel);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(released, released.members, 700) });
    assert.equal(readLevel(catalogOf(await seeds.found(n2))), firstLevel);
    const newer = rosterOf(createFounding("test", [n1, n2, n3], undefined, currentLevel + 1));
    seeds.hellos.set(1, { self: n1, roster: newer });
    assert.deepEqual(
      await seeds.start(n3),
      { type: "join", roster: newer },
      "it detects the unsupported level on joining",
    );
  });

  test("seeds of different releases found at a level that all of them support", async () => {
    const seeds = new Seeds();
    seeds.hellos.set(2, { self: n2, roster: undefined, level: currentLevel + 1 });
    seeds.hellos.set(3, { self: n3, roster: undefined, level: currentLevel });
    assert.equal(readLevel(catalogOf(await seeds.found(n1))), currentLevel);
    seeds.hellos.set(3, { self: n3, roster: undefined });
    assert.equal(readLevel(catalogOf(await seeds.found(n1))), firstLevel);
  });

  test("a seed that starts after a membership change joins with the current roster", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2, n3]);
    const roster = rosterOf(founding, [n1, n2], 9);
    seeds.hellos.set(1, { self: n1, roster });
    assert.deepEqual(await seeds.start(n2), { type: "join", roster });
  });

  test("a seed that never started, was removed and was added again joins, because its membership epoch has changed", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2, n3]);
    const roster = rosterOf(founding, [n1, n2, { ...n3, membershipEpoch: logIndex(40) }], 700);
    seeds.hellos.set(1, { self: n1, roster });
    assert.deepEqual(await seeds.start(n3), { type: "join", roster });
    assert.deepEqual(await seeds.found(n2), founding, "an original member still founds");
  });

  test("an added node joins with the newest roster that it receives", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2]);
    const newer = rosterOf(founding, [n1, n2, n3], 9);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(founding, [n1, n2], 8) });
    seeds.hellos.set(2, { self: n2, roster: newer });
    assert.deepEqual(await seeds.start(n3), { type: "join", roster: newer });
  });

  test("a node whose directory was emptied is refused by the nodes that knew it", async () => {
    const seeds = new Seeds();
    seeds.hellos.set(1, { self: n1, roster: rosterOf(createFounding("test", [n1, n2, n3])) });
    const emptied = { ...n2, incarnation: newIncarnation() };
    await assert.rejects(seeds.found(emptied), (error) => hasCode(error, "data-directory-foreign"));
  });

  test("a node that is not a member waits until it is added, and logs how to add it", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2]);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(founding) });
    const decision = seeds.start(n3);
    await seeds.rounds(2);
    assert.deepEqual(seeds.logged, ["not in the cluster yet: add this node with deposito node add n3 127.0.0.1:3"]);
    assert.deepEqual([...seeds.reasons], seeds.logged, "/readyz reports the same");
    const roster = rosterOf(founding, [n1, n2, n3], 7);
    seeds.hellos.set(1, { self: n1, roster });
    assert.deepEqual(await decision, { type: "join", roster });
  });

  test("a new incarnation of a node waits while the previous one is leaving", async () => {
    const seeds = new Seeds();
    const founding = createFounding("test", [n1, n2, n3]);
    seeds.hellos.set(1, { self: n1, roster: rosterOf(founding, [n1, n2, { ...n3, state: "leaving" }], 7) });
    const emptied = { ...n3, incarnation: newIncarnation() };
    const decision = seeds.start(emptied);
    await seeds.rounds(2);
    const roster = rosterOf(founding, [n1, n2, emptied], 12);
    seeds.hellos.set(1, { self: n1, roster });
    assert.deepEqual(await decision, { type: "join", roster });
  });

  test("a node does not join the nodes of another cluster", async () => {
    const seeds = new Seeds();
    seeds.hellos.set(1, { self: n1, roster: rosterOf(createFounding("other", [n1, n2, n3])) });
    await assert.rejects(seeds.start(n2), (error) => hasCode(error, "config-invalid"));
  });

  test("no node founds while one is configured for another cluster, and each names the node that differs", async () => {
    const seeds = new Seeds();
    seeds.timeoutMs = 10_000;
    const waiting = [seeds.start(n1), seeds.start(n2)];
    seeds.clusterName = "other";
    waiting.push(seeds.start(n3));
    await Promise.all(waiting.map((each) => assert.rejects(each, /enough/)));
    for (const reason of ["cluster test, and n3 for other", "cluster other, and n1 for test"]) {
      assert.ok([...seeds.reasons].some((text) => text.includes(reason)));
      assert.ok(seeds.logged.some((text) => text.includes(reason)));
    }
  });

  test("a different node at a seed's address is a configuration error", async () => {
    const seeds = new Seeds();
    seeds.hellos.set(2, { self: n3, roster: undefined });
    await assert.rejects(seeds.found(n1), (error) => hasCode(error, "config-invalid"));
  });

  test("a seed that responded once and then went down is waited for, because it may return with an empty directory", async () => {
    const seeds = new Seeds();
    let founded = false;
    const early = seeds.found(n1).then((founding) => {
      founded = true;
      return founding;
    });
    seeds.hellos.set(3, { self: n3, roster: undefined });
    await seeds.rounds(2);
    seeds.hellos.delete(3);
    seeds.hellos.set(2, { self: n2, roster: undefined });
    await seeds.rounds(2);
    assert.equal(founded, false);
    const emptied = { ...n3, incarnation: newIncarnation() };
    seeds.hellos.set(3, { self: emptied, roster: undefined });
    assert.deepEqual(await early, createFounding("test", [n1, n2, emptied], undefined, firstLevel));
  });

  test("a waiting node stops immediately, even if a seed never responds", async () => {
    const stop = new AbortController();
    const waiting = agreeOnFounding({
      clusterName: "test",
      self: n1,
      seeds: [n1, n2],
      onWaiting: () => undefined,
      setHello: () => setImmediate(() => stop.abort(new DepositoError("no-quorum", "stopping"))),
      hello: () => new Promise(() => undefined),
      clock: new AutoAdvancingClock(),
      logger: silentLogger,
      signal: stop.signal,
    });
    await assert.rejects(waiting, (error) => hasCode(error, "no-quorum"));
  });

  test("a node that has waited for long reports the missing seeds and their connection errors", async () => {
    const logged: unknown[] = [];
    const reasons = new Set<string>();
    const clock = new ManualClock();
    const stop = new AbortController();
    const waiting = agreeOnFounding({
      clusterName: "test",
      self: n1,
      seeds: [n1, n2, n3],
      setHello: () => undefined,
      onWaiting: (reason) => reasons.add(reason),
      hello: async ({ port }) => {
        setImmediate(() => clock.advance(1000));
        throw new DepositoError("peer-unreachable", `127.0.0.1:${port}: connect ECONNREFUSED`);
      },
      clock,
      logger: Object.assign(Object.create(silentLogger), {
        info: (fields: unknown) => {
          logged.push(fields);
          stop.abort(new Error("enough"));
        },
      }),
      signal: stop.signal,
    });
    await assert.rejects(waiting, /enough/);
    const errors = ["127.0.0.1:2: connect ECONNREFUSED", "127.0.0.1:3: connect ECONNREFUSED"];
    assert.deepEqual(logged, [{ missing: ["n2", "n3"], errors }]);
    assert.match([...reasons].join(), /no response yet from n2, n3 \(127\.0\.0\.1:2: connect ECONNREFUSED; /);
  });

  test("an error other than a network error aborts the wait", async () => {
    const bug = new Error("a bug");
    const waiting = agreeOnFounding({
      clusterName: "test",
      self: n1,
      seeds: [n1, n2],
      setHello: () => undefined,
      onWaiting: () => undefined,
      hello: () => Promise.reject(bug),
      clock: new AutoAdvancingClock(),
      logger: silentLogger,
      signal: new AbortController().signal,
    });
    await assert.rejects(waiting, bug);
  });
});

test("Joining: when every member refuses, the node says why, and asks again until one adds it", async () => {
  const founding = createFounding("test", [n1, n2], undefined, currentLevel);
  let roster = rosterOf(founding);
  const asked: number[] = [];
  const reasons: string[] = [];
  const decision = await askUntilAdded({
    clusterName: "test",
    self: n3,
    contacts: [n1.peer, n2.peer],
    hello: async ({ port }) => ({ self: port === 1 ? n1 : n2, roster }),
    askToJoin: async ({ port }) => {
      if (asked.push(port) < 4) throw new DepositoError("node-busy", "another change is in progress");
      roster = rosterOf(founding, [n1, n2, { ...n3, membershipEpoch: logIndex(5) }], 5);
    },
    setHello: () => undefined,
    onWaiting: (reason) => reasons.push(reason),
    clock: new AutoAdvancingClock(),
    logger: silentLogger,
    signal: new AbortController().signal,
  });
  assert.deepEqual([decision, asked], [{ type: "join", roster }, [1, 2, 1, 2]]);
  assert.match(reasons.join(), /another change is in progress/);
});
