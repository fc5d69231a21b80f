import assert from "node:assert/strict";
import { hash, randomUUID } from "node:crypto";
import { afterEach, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId, ReplicaCount } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import type { DepositResult } from "../../../node/service/types.ts";
import {
  InProcessCluster,
  minFreeBytes,
  noPreconditions,
  someBytes,
  type TestDeposit,
} from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";
import { testKey, testKeys } from "../../support/test-keys.ts";

// An optimistic change starts from the state that its node has applied. In these tests that state is often stale: the
// node catches up only with the result of its own command, or at the read barrier.

const cluster = await InProcessCluster.start({ nodes: 3 });
afterEach(() => {
  cluster.onCall = () => undefined;
});

const createOnly = { ...noPreconditions, ifNoneMatch: { type: "any" } } as const;

/** Authenticates optimistically, as a coordinator does for a known client. `barriers` counts the read barriers. */
async function optimisticContext(at: number) {
  const { service } = cluster.node(at);
  const optimistic = await service.authenticateOptimistically({ clientId: cluster.client, secret: cluster.secret });
  const context = {
    barriers: 0,
    grant: optimistic.grant,
    confirm: () => {
      context.barriers += 1;
      return optimistic.confirm();
    },
  };
  return context;
}

/** Runs `act` on a node that has missed the changes of `missedChange`. Returns its result and the read barrier count. */
async function onStaleNode<T>(
  missedChange: () => Promise<unknown>,
  act: (context: Awaited<ReturnType<typeof optimisticContext>>) => Promise<T>,
): Promise<{ readonly result: T; readonly barriers: number }> {
  const context = await optimisticContext(1);
  const { replication } = cluster.node(1);
  replication.isPartitioned = true;
  try {
    await missedChange();
  } finally {
    replication.isPartitioned = false;
  }
  return { result: await act(context), barriers: context.barriers };
}

async function depositOnStaleNode(
  missedChange: () => Promise<unknown>,
  name: string,
  bytes: Uint8Array,
  more: TestDeposit = {},
): Promise<DepositResult & { readonly barriers: number }> {
  const { result, barriers } = await onStaleNode(missedChange, (context) =>
    cluster.deposit(1, name, bytes, { ...context, ...more }),
  );
  return { ...result, barriers };
}

const statesOf = ({ record }: DepositResult) => record.holders.map(({ state }) => state);

/** Creates the idempotency state for one attempt of a request. */
function keyed(name: string, key: string) {
  return new RequestIdempotency({ grant: cluster.grant, name: parseFileName(name), operation: "deposit", key });
}

for (const how of ["without a key", "with a key"])
  test(`Optimistic changes: small files are created and replaced ${how} without a read barrier`, async () => {
    const name = `plain ${how}`;
    for (const outcome of ["created", "replaced"]) {
      const bytes = someBytes(1000);
      const idempotency = how === "with a key" ? keyed(name, randomUUID()) : undefined;
      const context = await optimisticContext(1);
      const result = await cluster.deposit(1, name, bytes, { ...context, idempotency, replicas: 3 });
      assert.deepEqual([result.outcome, context.barriers], [outcome, 0]);
      assert.deepEqual(statesOf(result), ["present", "present", "present"]);
      for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, name)).equals(bytes));
    }
  });

test("Optimistic changes: an edit and a removal need no read barrier", async () => {
  await cluster.deposit(0, "changed", someBytes(10));
  const [name, context] = [parseFileName("changed"), await optimisticContext(1)];
  const edit = { name, metadata: { replicas: 3 }, preconditions: noPreconditions };
  assert.equal((await cluster.node(1).service.edit({ ...edit, ...context })).replicas, 3);
  await cluster.node(1).service.remove(name, { ...noPreconditions, ...context });
  await assert.rejects(cluster.record(0, "changed"), { code: "file-not-found" });
  assert.equal(context.barriers, 0);
});

test("Optimistic changes: a retry is idempotent on a node that missed the first attempt", async () => {
  const [name, key, bytes] = ["again", randomUUID(), someBytes(10)];
  const blobsBefore = await cluster.blobCount();
  let first: DepositResult | undefined;
  const deposit = async () => {
    first = await cluster.deposit(0, name, bytes, { idempotency: keyed(name, key) });
  };
  const again = await depositOnStaleNode(deposit, name, bytes, { idempotency: keyed(name, key) });
  assert.deepEqual([again.outcome, again.record], [first?.outcome, first?.record]);
  assert.equal(await cluster.blobCount(), blobsBefore + 2, "the retry's copies are deleted");
});

test("Optimistic changes: a retry of a large deposit gets the stored response, and its bytes are not stored", async () => {
  for (const preconditions of [createOnly, noPreconditions]) {
    const [name, key, bytes] = [randomUUID(), randomUUID(), someBytes(100_000)];
    const blobsBefore = await cluster.blobCount();
    const deposit = () => cluster.deposit(0, name, bytes, { idempotency: keyed(name, key), preconditions });
    const again = await depositOnStaleNode(deposit, name, bytes, { idempotency: keyed(name, key), preconditions });
    assert.deepEqual([again.outcome, await cluster.blobCount()], ["created", blobsBefore + 2]);
  }
});

test("Optimistic changes: a retry on a stale node restores bytes whose only holder is down", async (t) => {
  const [name, key, bytes] = ["only holder", randomUUID(), someBytes(10)];
  t.after(() => cluster.bringUp(0));
  const depositAndEnd = async () => {
    const { record } = await cluster.deposit(0, name, bytes, { idempotency: keyed(name, key), replicas: 1 });
    assert.equal(record.holders[0]?.node, cluster.ids[0]);
    cluster.takeDown(0);
  };
  const again = await depositOnStaleNode(depositAndEnd, name, bytes, { idempotency: keyed(name, key), replicas: 1 });
  assert.equal(again.outcome, "created");
  assert.ok((await cluster.retrieve(2, name)).equals(bytes));
});

test("Optimistic changes: a retry is decided again on a node that missed a transient refusal", async () => {
  const [name, key, bytes] = [parseFileName("passing"), randomUUID(), someBytes(10)];
  await cluster.deposit(0, name, bytes);
  const refuse = async () => {
    const requester = { id: keyed(name, key).next() };
    const tooMany = { clientId: cluster.client, name, replicas: 9 as ReplicaCount, contentType: undefined, at: 1 };
    const command = { type: "edit", ...tooMany, ranking: [], preconditions: noPreconditions, requester } as const;
    assert.equal((await cluster.node(0).replication.propose(command)).type, "refused");
  };
  const { outcome } = await depositOnStaleNode(refuse, name, someBytes(11), { idempotency: keyed(name, key) });
  assert.equal(outcome, "replaced");
});

test("Optimistic changes: a retry is also decided again if its node learns of a transient refusal during the transfer", async () => {
  const [name, key] = [parseFileName("heard of"), randomUUID()];
  const refuse = async () => {
    const tooMany = { clientId: cluster.client, name, replicas: 9 as ReplicaCount, contentType: undefined, at: 1 };
    const command = { type: "edit", ...tooMany, ranking: [], preconditions: noPreconditions } as const;
    await cluster.node(0).replication.propose({ ...command, requester: { id: keyed(name, key).next() } });
    cluster.onCall = () => cluster.node(1).replication.catchUp();
  };
  const { outcome } = await depositOnStaleNode(refuse, name, someBytes(11), { idempotency: keyed(name, key) });
  assert.equal(outcome, "created");
});

test("Optimistic changes: a refusal based on local state is rechecked after the read barrier", async () => {
  await cluster.deposit(0, "free again", someBytes(10));
  const remove = () =>
    cluster.node(0).service.remove(parseFileName("free again"), { ...noPreconditions, grant: cluster.grant });
  const { outcome, barriers } = await depositOnStaleNode(remove, "free again", someBytes(11), {
    preconditions: createOnly,
  });
  assert.deepEqual([outcome, barriers], ["created", 1]);
  const { result } = await onStaleNode(
    () => cluster.deposit(0, "new there", someBytes(10)),
    (context) => {
      const edit = { grant: cluster.grant, name: parseFileName("new there"), metadata: { replicas: 3 } };
      return cluster.node(1).service.edit({ ...edit, preconditions: noPreconditions, ...context });
    },
  );
  assert.equal(result.replicas, 3);
});

test("Optimistic changes: the log refuses a precondition that held only in stale state, and the copies are deleted", async () => {
  const blobsBefore = await cluster.blobCount();
  const createExisting = () => cluster.deposit(0, "taken", someBytes(10), { replicas: 2 });
  const refused = depositOnStaleNode(createExisting, "taken", someBytes(11), { preconditions: createOnly });
  await assert.rejects(refused, { code: "precondition-failed" });
  assert.equal(await cluster.blobCount(), blobsBefore + 2);
});

test("Optimistic changes: a deposit over a file that the node has missed behaves as on an up-to-date node", async () => {
  const blobsBefore = await cluster.blobCount();
  const chosen = { contentType: "text/markdown", replicas: 3 };
  const bytes = someBytes(10);
  for (const [name, second, outcome] of [
    ["unheard", someBytes(11), "replaced"],
    ["unheard-same", bytes, "unchanged"],
  ] as const) {
    const result = await depositOnStaleNode(() => cluster.deposit(0, name, bytes, chosen), name, second);
    assert.deepEqual([result.outcome, result.barriers], [outcome, 1]);
    assert.deepEqual([result.record.contentType, result.record.replicas], [chosen.contentType, 3]);
    assert.deepEqual(statesOf(result), ["present", "present", "present"]);
  }
  const replacedLater = 3;
  assert.equal(await cluster.blobCount(), blobsBefore + 6 + replacedLater, "the unneeded copies are deleted");
});

test("Optimistic changes: an explicit content type is kept until its file is removed, even on a stale node", async () => {
  const text = Buffer.from("text");
  const edited = { grant: cluster.grant, name: parseFileName("typed") };
  await cluster.deposit(0, "typed", text);
  const choose = () =>
    cluster
      .node(0)
      .service.edit({ ...edited, metadata: { contentType: "text/markdown" }, preconditions: noPreconditions });
  assert.equal((await depositOnStaleNode(choose, "typed", someBytes(10))).record.contentType, "text/markdown");
  const remove = () => cluster.node(0).service.remove(edited.name, { ...noPreconditions, grant: cluster.grant });
  const { record } = await depositOnStaleNode(remove, "typed", text);
  assert.equal(record.contentType, "text/plain; charset=utf-8");
});

test("Optimistic changes: the content type is detected from the new bytes, even if the node missed a replacement of another type", async () => {
  const text = "text/plain; charset=utf-8";
  for (const [name, preconditions] of [
    ["other kind", noPreconditions],
    ["other kind, if there", { ...noPreconditions, ifMatch: { type: "any" } }],
  ] as const) {
    await cluster.deposit(0, name, Buffer.from("text"));
    const replace = () => cluster.deposit(0, name, Buffer.from("ff00ff", "hex"));
    const { record } = await depositOnStaleNode(replace, name, Buffer.from("other text"), { preconditions });
    assert.equal(record.contentType, text, name);
  }
});

test("Optimistic changes: a retry succeeds if the first node failed after its optimistic proposal was refused", async () => {
  const [name, key, bytes] = ["guessed", randomUUID(), someBytes(11)];
  const { replication } = cluster.node(1);
  replication.intercept = (_, propose) => {
    propose();
    throw new DepositoError("upload-aborted", "the node is gone");
  };
  const createExisting = () => cluster.deposit(0, name, someBytes(10));
  const lost = depositOnStaleNode(createExisting, name, bytes, { idempotency: keyed(name, key) });
  await assert.rejects(lost, { code: "upload-aborted" });
  replication.intercept = (_, propose) => propose();
  const again = await cluster.deposit(2, name, bytes, { idempotency: keyed(name, key) });
  assert.equal(again.outcome, "replaced");
});

test("Optimistic changes: a retry succeeds if the other attempt's optimistic proposal is refused after this node's read barrier", async (t) => {
  const [name, key, bytes] = [parseFileName("guessed late"), randomUUID(), someBytes(11)];
  await cluster.deposit(0, name, Buffer.from("text"));
  const { replication } = cluster.node(1);
  t.after(() => (replication.intercept = (_, propose) => propose()));
  replication.intercept = async (command) => {
    replication.intercept = (_, propose) => propose();
    const guess = { ...command, preconditions: createOnly, requester: { id: keyed(name, key).next() } };
    return await cluster.node(0).replication.propose(guess);
  };
  const again = await cluster.deposit(1, name, bytes, {
    ...(await optimisticContext(1)),
    idempotency: keyed(name, key),
  });
  assert.equal(again.outcome, "replaced");
});

function failStoresOnOtherNodes() {
  cluster.onCall = ({ type, to }) => {
    if (type === "store" && to !== cluster.node(1).id) throw unreachable(to);
  };
}

// Bytes of another content type make the node pass the read barrier in the middle of its attempt.
for (const [type, bytes] of [
  ["the same type", Buffer.from("other text")],
  ["another type", Buffer.from("ff00ff", "hex")],
] as const)
  test(`Optimistic changes: too few copies for an outdated replica count do not fail a deposit of ${type}`, async () => {
    const name = `shrinks to ${type}`;
    await cluster.deposit(0, name, Buffer.from("text"), { replicas: 3 });
    failStoresOnOtherNodes();
    const { record } = await depositOnStaleNode(() => cluster.setReplicas(name, 1), name, bytes);
    assert.deepEqual([record.replicas, record.blob.sizeBytes], [1, bytes.length]);
  });

test("Optimistic changes: an outdated replica count does not fail a deposit of the bytes that the file had before", async () => {
  const [name, bytes] = ["changed back", Buffer.from("text")];
  await cluster.deposit(0, name, bytes, { replicas: 3 });
  const replace = async () => {
    await cluster.deposit(0, name, Buffer.from("other text"), { replicas: 1 });
    failStoresOnOtherNodes();
  };
  const { record } = await depositOnStaleNode(replace, name, bytes, { contentType: "text/markdown" });
  assert.deepEqual([record.replicas, record.blob.sizeBytes], [1, bytes.length]);
});

test("Optimistic changes: If-Match finds an encrypted file on a node that missed the cluster's first key", async (t) => {
  const [name, bytes] = [parseFileName("first key"), Buffer.from("text")];
  const { service, replication } = cluster.node(1);
  const beforeKey = replication.applied;
  t.mock.method(testKeys, "all", () => (replication.applied > beforeKey ? [testKey] : []));
  const ifMatch = { type: "tags", tags: [`"${hash("sha256", bytes)}"`] } as const;
  await onStaleNode(
    () => cluster.deposit(0, name, bytes, { encryption: { kind: "s3", key: testKey } }),
    (context) => service.remove(name, { ...noPreconditions, ifMatch, ...context }),
  );
  await assert.rejects(cluster.record(0, name), { code: "file-not-found" });
});

test("Optimistic changes: a secret whose replacement the node missed deposits nothing, and fails as unauthenticated", async () => {
  const blobsBefore = await cluster.blobCount();
  const { client, secret } = await cluster.node(0).service.registerClient(undefined);
  const { service, replication } = cluster.node(1);
  const { grant, confirm } = await service.authenticateOptimistically({ clientId: client.clientId, secret });
  replication.isPartitioned = true;
  await cluster.node(0).service.resetSecret(client.clientId);
  let confirmed = 0;
  const counted = () => {
    confirmed += 1;
    return confirm();
  };
  const context = { grant, confirm: counted };
  replication.isPartitioned = false;
  await assert.rejects(cluster.deposit(1, "too late", someBytes(10), context), { code: "unauthenticated" });
  assert.equal(confirmed, 1);
  assert.equal(await cluster.blobCount(), blobsBefore);
});

test("Optimistic changes: a large body is not requested before the read barrier", async () => {
  const confirm = () => Promise.reject(new DepositoError("no-quorum", "no node answers"));
  const context = {
    ...(await optimisticContext(0)),
    confirm,
    sendContinue: () => assert.fail("the body was requested"),
  };
  await assert.rejects(cluster.deposit(0, "large", someBytes(100_000), context), { code: "no-quorum" });
});

test("Optimistic changes: a copy on a node that turns out to be leaving is made again on a remaining node", async () => {
  const [stays, , leaves] = cluster.ids as [NodeId, NodeId, NodeId];
  // With so little space, this node is hardly ever chosen while there is another.
  cluster.freeBytes.set(stays, minFreeBytes + 100_000);
  const removal = { type: "remove-member", node: leaves, acceptLoss: true } as const;
  const { record } = await depositOnStaleNode(
    () => cluster.node(0).replication.propose(removal),
    "stays",
    someBytes(10),
  );
  assert.deepEqual(record.holders.map(({ node, state }) => `${node} ${state}`).sort(), ["n1 present", "n2 present"]);
});
