import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { DepositoError } from "../../../node/base/errors.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";

const onlyNew = { ifMatch: undefined, ifNoneMatch: { type: "any" } } as const;

async function start(t: { after(end: () => Promise<void>): void }, nodes: number) {
  const cluster = await InProcessCluster.start({ nodes });
  t.after(() => cluster.stop());
  const stores: string[] = [];
  cluster.onCall = ({ type, to }) => void (type === "store" && stores.push(to));
  return { cluster, stores };
}

function resultsOf(deposits: readonly Promise<{ readonly outcome: string }>[]): Promise<string[]> {
  const codeOf = (error: unknown) => (error instanceof DepositoError ? error.code : String(error));
  return Promise.all(deposits.map((deposit) => deposit.then(({ outcome }) => outcome, codeOf)));
}

test("Batches: concurrent deposits share one call to each holder, and keep their own replica counts and bytes", async (t) => {
  const { cluster, stores } = await start(t, 3);
  const files = Array.from({ length: 30 }, (_, at) => ({
    name: `f${at}`,
    bytes: someBytes(at),
    replicas: 1 + (at % 3),
  }));
  const results = await Promise.all(
    files.map(({ name, bytes, replicas }) => cluster.deposit(0, name, bytes, { replicas })),
  );
  assert.deepEqual(stores.toSorted(), cluster.ids);
  assert.deepEqual(
    results.map(({ record }) => record.holders.length),
    files.map(({ replicas }) => replicas),
  );
  assert.equal(await cluster.blobCount(), 60);
  for (const { name, bytes } of files) assert.deepEqual(await cluster.retrieve(2, name), Buffer.from(bytes));
});

test("Batches: a deposit that is refused, too large for the log or aborted does not fail the others", async (t) => {
  const { cluster } = await start(t, 1);
  const deposit = (name: string, more = {}) => cluster.deposit(0, name, someBytes(10), { replicas: 1, ...more });
  const longTag = { ifMatch: undefined, ifNoneMatch: { type: "tags", tags: ["x".repeat(2 << 20)] } };
  const results = await resultsOf([
    deposit("one", { preconditions: onlyNew }),
    deposit("one", { preconditions: onlyNew }),
    deposit("abandoned", { isAborted: () => true }),
    deposit("unencodable", { preconditions: longTag }),
    deposit("other"),
  ]);
  assert.deepEqual(results, ["created", "precondition-failed", "upload-aborted", "invalid-request", "created"]);
});

test("Batches: if a holder fails, each deposit that lacks copies gets them on a spare node", async (t) => {
  const { cluster } = await start(t, 3);
  let failed: string | undefined;
  cluster.onCall = ({ type, to }) => {
    if (type !== "store" || to === cluster.node(0).id) return;
    failed ??= to;
    if (to === failed) throw unreachable(to);
  };
  const results = await Promise.all(
    [1, 2, 2].map((replicas, at) => cluster.deposit(0, `f${at}`, someBytes(10), { replicas })),
  );
  const present = results.map(({ record }) =>
    record.holders.filter(({ state }) => state === "present").map(({ node }) => node),
  );
  const others = cluster.ids.filter((id) => id !== failed);
  assert.deepEqual(present, [[cluster.node(0).id], others, others]);
});

test("Batches: different clients do not share a batch", async (t) => {
  const { cluster, stores } = await start(t, 1);
  const { client } = await cluster.node(0).service.registerClient("other");
  const grants = [cluster.grant, grantTo(client), cluster.grant, grantTo(client)];
  await Promise.all(grants.map((grant, at) => cluster.deposit(0, `f${at}`, someBytes(10), { grant, replicas: 1 })));
  assert.equal(stores.length, 2);
});

test("Batches: deposits that arrive during a store call share the next call, and do not wait for a hung holder", async (t) => {
  const { cluster } = await start(t, 1);
  const [reached, disk] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let calls = 0;
  cluster.onCall = async ({ type }) => {
    if (type !== "store" || ++calls > 1) return;
    reached.resolve();
    await disk.promise;
  };
  const deposit = (name: string) => cluster.deposit(0, name, someBytes(10), { replicas: 1 });
  const hanging = deposit("hanging");
  await reached.promise;
  const later: ReturnType<typeof deposit>[] = [];
  for (const name of ["a", "b", "c"]) {
    later.push(deposit(name));
    for (let ticks = 0; ticks < 20; ticks++) await setImmediate();
  }
  assert.deepEqual(await cluster.advanceUntilSettled(resultsOf(later)), ["created", "created", "created"]);
  assert.equal(calls, 2);
  disk.resolve();
  await hanging;
});
