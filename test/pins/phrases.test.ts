/**
 * Pins the phrases by which released commands tell apart refusals that share a slug (`cli/errors/failure.ts` and
 * `client/display/over-quota.ts`). An installed command keeps its patterns when the server is upgraded. The rest of each
 * message may change.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { refuseWeakening } from "../../node/catalog/apply/destruction-guards.ts";
import { refuseByLock } from "../../node/catalog/model/locks.ts";
import { LockedFiles } from "../../node/service/request/locked-files.ts";
import { adminToken, startApi } from "../api/support/running-api.ts";
import { count, deposit, nodes, TestCatalog } from "../catalog/support/fixture.ts";
import { Pins } from "./support/pins.ts";

const pins = new Pins("phrases");
const patternOf = (name: string) => new RegExp(pins.released(name));

test("Pins: the phrases of refusals by a lock", () => {
  const { record } = new TestCatalog().deposited(deposit("abc", 1, nodes(2)));
  const file = { ...record, attributes: { retention: { mode: "compliance", until: 9 } } } as const;
  const refusals = [
    refuseByLock(file, { at: 1 }),
    refuseByLock({ attributes: { isHeld: true } }, { at: 1 }),
    refuseWeakening(file, { ...file, replicas: count(1) }, { at: 1 }),
    refuseWeakening(file, file, { at: 1, isNewVersion: true }),
  ];
  for (const refusal of refusals) assert.match(refusal?.type === "refused" ? refusal.detail : "", patternOf("lock"));

  const locked = new LockedFiles(1);
  for (const each of [file, file]) {
    locked.addIfLocked(each);
    assert.match(locked.refusal("advice")?.message ?? "", patternOf("lock"));
  }
});

describe("Pins: the phrases of the API's refusals", async () => {
  const {
    port,
    client: { clientId, secret },
  } = await startApi();
  const endpoints = [`http://127.0.0.1:${port}`];
  const client = new DepositoClient({ endpoints, clientId, secret });
  const bytes = Buffer.alloc(10);
  const assertRefused = (request: Promise<unknown>, slug: string, name: string) =>
    assert.rejects(request, { slug, detail: patternOf(name) });

  test("a client calls a route for operators", () =>
    assertRefused(new OperatorClient({ endpoints, clientId, secret }).jobs(), "forbidden", "operators only"));

  test("an option has a bad value", async () => {
    const detail = new RegExp(pins.released("option"), "i");
    for (const option of [{ contentType: "x".repeat(2000) }, { description: "x".repeat(5000) }, { ifMatch: '"a" "' }])
      await assert.rejects(client.put("a", bytes, option), { slug: "invalid-header", detail });
  });

  test("a refusal names its own next step", async () => {
    await client.createBucket("slashes");
    await client.editBucket("slashes", { minioKeys: false });
    await client.put("slashes//a", bytes);
    await assertRefused(client.editBucket("slashes", { minioKeys: true }), "precondition-failed", "own next step");
  });

  test("a quota is full", async () => {
    await client.createBucket("small");
    await client.editBucket("small", { quotaBytes: 1 });
    await assertRefused(client.put("small/a", bytes), "not-enough-space", "bucket's quota");

    await new OperatorClient({ endpoints, adminToken }).editClient(clientId, { quotaBytes: 1 });
    await assertRefused(client.put("a", bytes), "not-enough-space", "client's quota");

    const key = await client.addKey({ can: "write", folder: "own/" });
    const limited = new DepositoClient({ endpoints, clientId: key.keyId, secret: key.secret });
    await assertRefused(limited.put("own/a", bytes), "not-enough-space", "disks or quota");
  });
});
