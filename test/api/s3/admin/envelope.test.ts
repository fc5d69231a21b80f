import assert from "node:assert/strict";
import crypto from "node:crypto";
import { test } from "node:test";
import { systemRandom } from "../../../../node/base/random-source.ts";
import { Envelopes } from "../../../../node/s3-format/admin/envelope.ts";
import { ManualClock } from "../../../support/manual-clock.ts";

const envelopes = new Envelopes({ clock: new ManualClock(), random: systemRandom });
const caller = { clientId: "a client", secret: "a secret" };

test("Admin envelope: bodies that MinIO's Python library sealed open, with either cipher", async () => {
  for (const sealed of [
    "/Nbv8TRrIB+LNP7/adSlEoi5Ip4Rs3mTbjOoH7T9qlAAwszVHVm7L55Tc1artApAU0Z2nqejoEQDim7M8eleqGWn07A=",
    "c3Nzc3Nzc3Nzc3Nzc3Nzc3Nzc3Nzc3Nzc3Nzc3Nzc3MBbm5ubm5ubm5Xlu0FQKq+Wv6KjrXj8FmC9S4RIl9NrBA+/uo=",
  ])
    assert.equal(String(await envelopes.open(Buffer.from(sealed, "base64"), caller)), "from Python");
});

test("Admin envelope: a body opens only whole, unchanged and with its secret", async () => {
  const plain = crypto.randomBytes(2 * 16_384);
  const sealed = await envelopes.seal(plain, caller);
  assert.deepEqual(await envelopes.open(sealed, caller), plain);
  const changed = (at: number, value: number) => Buffer.from(sealed.with(at, value));
  const firstChunk = sealed.subarray(0, 41 + 16_400);
  for (const bad of [firstChunk, sealed.subarray(0, 56), changed(32, 2), changed(50, sealed.readUInt8(50) ^ 1)])
    await assert.rejects(envelopes.open(bad, caller), { code: "invalid-body" });
  await assert.rejects(envelopes.open(sealed, { ...caller, secret: "another" }), { code: "invalid-body" });
});

test("Admin envelope: keys are derived one at a time, and further calls wait", async (t) => {
  let [running, mostRunning] = [0, 0];
  t.mock.method(crypto, "argon2", (_: string, __: object, done: (error: null, key: Buffer) => void) => {
    mostRunning = Math.max(mostRunning, ++running);
    setImmediate(() => {
      running -= 1;
      done(null, Buffer.alloc(32));
    });
  });
  const seal = (clientId: string) =>
    envelopes.seal(Buffer.from("text"), { ...caller, clientId }).then(
      () => "sealed",
      ({ code }: { code: string }) => code,
    );
  const outcomes = await Promise.all([...Array.from({ length: 100 }, () => seal("busy")), seal("other")]);
  assert.deepEqual(outcomes, Array<string>(101).fill("sealed"));
  assert.equal(mostRunning, 1);
});
