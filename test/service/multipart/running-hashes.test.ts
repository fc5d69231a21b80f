import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import fc from "fast-check";
import { BodyHash } from "../../../node/base/hash/body-hash.ts";
import { newBlobId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import type { FileName } from "../../../node/catalog/model/names.ts";
import { minWorkerHashBytes } from "../../../node/service/deposit/body-reader.ts";
import { maxRunningHashes, maxWaitMs, RunningHashes } from "../../../node/service/multipart/running-hashes.ts";
import { examples } from "../../support/long-form.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { sha256Of } from "../../support/sha256.ts";

const upload = "upload" as FileName;
const failure = new Error("the part failed");

function newPart() {
  const blobId = newBlobId(systemRandom);
  const bytes = Buffer.from(blobId);
  return { bytes, blob: { blobId, sizeBytes: bytes.length, sha256: sha256Of(bytes) } };
}
type Part = ReturnType<typeof newPart>;
const digestOf = (parts: readonly Part[]) => sha256Of(Buffer.concat(parts.map(({ bytes }) => bytes)));

interface Sending {
  readonly to?: FileName;
  readonly fate?: "stored" | "unread" | "failed";
  /** Runs when half of the part has arrived. */
  readonly midway?: () => unknown;
}

function start(t: TestContext) {
  const [clock, closing] = [new ManualClock(), new AbortController()];
  t.after(() => closing.abort());
  const hashes = new RunningHashes({ clock, closing: closing.signal });
  /** Returns the part even if it failed, because a deposit without a response may have been committed. */
  async function send(number: number, { to = upload, fate = "stored", midway }: Sending = {}): Promise<Part> {
    const part = newPart();
    const received = hashes.receive({ upload: to, number, declaredBytes: minWorkerHashBytes }, async (onPiece) => {
      if (fate === "unread") return part;
      await onPiece?.([part.bytes.subarray(0, 10)]);
      await midway?.();
      await onPiece?.([part.bytes.subarray(10)]);
      if (fate === "failed") throw failure;
      return part;
    });
    await (fate === "failed" ? assert.rejects(received, failure) : received);
    return part;
  }
  return { clock, closing, hashes, send };
}

test("Running hashes: a digest is that of the listed parts, however parts overlap, fail or are replaced", async (t) => {
  const { hashes, send } = start(t);
  const step = fc.record({
    advance: fc.constantFrom(1, 1, 1, 1, 0, -1, 2),
    fate: fc.constantFrom("stored", "stored", "stored", "stored", "unread", "failed", "elsewhere"),
    overlaps: fc.constantFrom(false, false, false, true),
    isListed: fc.constantFrom(true, true, true, false),
  });
  let digests = 0;
  const property = fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 4 }), async (steps) => {
    const listed = new Map<number, Promise<Part>>();
    const sent: Promise<Part>[] = [];
    let number = 0;
    for (const { advance, fate, overlaps, isListed } of steps) {
      number = Math.max(1, number + advance);
      const part = fate === "elsewhere" ? Promise.resolve(newPart()) : send(number, { fate });
      sent.push(part);
      if (isListed) listed.set(number, part);
      if (!overlaps) await part;
    }
    await Promise.all(sent);
    const parts = await Promise.all([...listed].sort(([one], [other]) => one - other).map(([, part]) => part));
    const digest = await hashes.take(upload, parts);
    if (digest === undefined) return;
    digests += 1;
    assert.equal(digest, digestOf(parts));
  });
  await fc.assert(property, { numRuns: examples(1000, 20_000) });
  assert.ok(digests > 20, `only ${digests} uploads had a digest`);
});

test("Running hashes: a completion gets no digest while a part that it omits is arriving", async (t) => {
  const { hashes, send } = start(t);
  const first = await send(1);
  await send(2, { midway: async () => assert.equal(await hashes.take(upload, [first]), undefined) });
});

test("Running hashes: a retry of the first part starts again, and its earlier attempt does not disturb it", async (t) => {
  const { hashes, send } = start(t);
  const parts: Part[] = [];
  await send(1, { fate: "failed", midway: async () => parts.push(await send(1)) });
  parts.push(await send(2));
  assert.equal(await hashes.take(upload, parts), digestOf(parts));
});

test("Running hashes: only the wait between parts is limited, not the time that a part takes", async (t) => {
  const { clock, hashes, send } = start(t);
  const parts = [await send(1), await send(2, { midway: () => clock.advance(2 * maxWaitMs) })];
  clock.advance(maxWaitMs - 1);
  assert.equal(await hashes.take(upload, parts), digestOf(parts));
});

test("Running hashes: an upload over the limit gets no hash, until abandoned ones have ended", async (t) => {
  const { clock, hashes, send } = start(t);
  for (let at = 0; at < maxRunningHashes; at++) await send(1, { to: `abandoned-${at}` as FileName });
  assert.equal(await hashes.take(upload, [await send(1)]), undefined);
  clock.advance(maxWaitMs);
  const parts = [await send(1)];
  assert.equal(await hashes.take(upload, parts), digestOf(parts));
});

const endings: Readonly<Record<string, (started: ReturnType<typeof start>) => unknown>> = {
  "a completion": ({ hashes }) => hashes.take(upload, []),
  "a failed part": ({ send }) => send(2, { fate: "failed" }),
  "a part out of order": ({ send }) => send(3),
  "a long wait": ({ clock }) => clock.advance(maxWaitMs),
  "the node's stop": ({ closing }) => closing.abort(),
};
for (const [ending, end] of Object.entries(endings))
  test(`Running hashes: ${ending} releases the hash in the worker`, async (t) => {
    const started = start(t);
    const drop = t.mock.method(BodyHash.prototype, "drop");
    await started.send(1);
    await end(started);
    assert.equal(drop.mock.callCount(), 1);
  });
