import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { logIndex, newBlobId, term } from "../../../node/base/ids.ts";
import { InvariantError } from "../../../node/base/invariant.ts";
import {
  decodeStreamFrame,
  encodeStreamFrame,
  type ReceivedFrame,
  type StreamFrame,
} from "../../../node/peers/streams/stream-frames.ts";
import { encodeFrame, FrameDecoder, maxFrameBytes } from "../../../node/peers/transport/frames.ts";
import type { Entry, RaftMessage } from "../../../node/raft/types.ts";
import { nodeId } from "../support/nodes.ts";

const whole = fc.oneof(fc.nat(1_000), fc.maxSafeNat());
// Far enough from 2^53 that entries can follow.
const index = fc
  .oneof(
    fc.nat(1_000),
    fc.nat({ max: 2 ** 30 }).map((n) => n * 2 ** 20),
  )
  .map(logIndex);
const terms = whole.map(term);
const position = fc.record({ index, term: terms });
const bytes = fc.uint8Array({ maxLength: 300 });
const entry = fc.record({
  term: terms,
  kind: fc.constantFrom("noop" as const, "command" as const, "configuration" as const),
  data: bytes,
});

const appendRequest: fc.Arbitrary<RaftMessage> = fc
  .tuple(terms, position, fc.array(entry, { maxLength: 8 }), index)
  .map(([at, previous, entries, commitIndex]) => ({
    type: "append-request",
    term: at,
    previous,
    commitIndex,
    entries: entries.map((each, offset): Entry => ({ ...each, index: logIndex(previous.index + 1 + offset) })),
  }));

const raftMessage: fc.Arbitrary<RaftMessage> = fc.oneof(
  appendRequest,
  fc.record({ type: fc.constant("pre-vote-request" as const), term: terms, last: position }),
  fc.record({ type: fc.constant("pre-vote-response" as const), term: terms, granted: fc.boolean() }),
  fc.record({ type: fc.constant("vote-request" as const), term: terms, last: position, transfer: fc.boolean() }),
  fc.record({ type: fc.constant("vote-response" as const), term: terms, granted: fc.boolean() }),
  fc.record({
    type: fc.constant("append-response" as const),
    term: terms,
    result: fc.oneof(
      fc.record({ type: fc.constant("matched" as const), matchIndex: index }),
      fc.record({ type: fc.constant("rejected" as const), previousIndex: index, hint: position }),
    ),
  }),
  fc.record({ type: fc.constant("commit-notice" as const), term: terms, commitIndex: index, commitTerm: terms }),
  fc.record({
    type: fc.constant("heartbeat-request" as const),
    term: terms,
    commitIndex: index,
    commitTerm: terms,
    round: whole,
  }),
  fc.record({ type: fc.constant("heartbeat-response" as const), term: terms, round: whole }),
  fc.record({ type: fc.constant("install-snapshot-request" as const), term: terms, snapshot: position }),
  fc.record({ type: fc.constant("read-index-request" as const), term: terms, position: whole }),
  fc.record({
    type: fc.constant("read-index-response" as const),
    term: terms,
    position: whole,
    readIndex: fc.option(index, { nil: undefined }),
    lastIndex: index,
  }),
  fc.record({ type: fc.constant("timeout-now" as const), term: terms }),
  fc.record({
    type: fc.constant("transfer-request" as const),
    term: terms,
    to: fc.constantFrom(undefined, nodeId("n1"), nodeId(`a-${"z".repeat(30)}`)),
  }),
);

const milliseconds = fc.nat(10_000_000).map((hundredths) => hundredths / 100);
const status = fc.record({
  node: fc.constant(nodeId("n1")),
  build: fc.record({ version: fc.constantFrom("0.2.0", "1.0.0-rc.1"), level: whole }),
  api: fc.record({ host: fc.constantFrom("127.0.0.1", "::1", "node.example"), port: fc.nat(65_535) }),
  term: terms,
  match: index,
  applied: index,
  files: whole,
  bytes: whole,
  isCounted: fc.boolean(),
  freeBytes: whole,
  totalBytes: whole,
  takesBytes: fc.boolean(),
  lostPromises: fc.boolean(),
  checkpoint: fc.option(fc.record({ index, digest: fc.constantFrom("00ff", "ab".repeat(32)) }), { nil: undefined }),
  scrub: fc.option(
    fc.record({
      roundStartedAt: whole,
      cursor: fc.constantFrom(undefined, newBlobId()),
      previousRoundStartedAt: fc.option(whole, { nil: undefined }),
    }),
    { nil: undefined },
  ),
  heardReport: fc.option(fc.record({ life: index, position: whole }), { nil: undefined }),
  door: fc.option(
    fc.record({
      atMs: milliseconds,
      deposits: fc.array(whole, { maxLength: 64 }),
      retrievals: fc.array(whole, { maxLength: 64 }),
    }),
    { nil: undefined },
  ),
  consensus: fc.record({
    role: fc.constantFrom("follower" as const, "pre-candidate" as const, "candidate" as const, "leader" as const),
    commitIndex: index,
    log: fc.record({ entries: whole, sizeBytes: whole }),
    syncs: fc.record({ meanMs: milliseconds, longestMs: milliseconds }),
    elections: fc.record({ started: whole, won: whole }),
    snapshots: fc.record({ serving: whole, installing: fc.boolean() }),
    queues: fc.record({ proposals: whole, reads: whole, unwritten: whole, unapplied: whole }),
    followers: fc.array(
      fc.record({
        node: fc.constantFrom(nodeId("n2"), nodeId("n3")),
        matchIndex: index,
        state: fc.constantFrom("probe" as const, "replicate" as const, "snapshot" as const),
        isActive: fc.boolean(),
      }),
      { maxLength: 4 },
    ),
  }),
});

const frame: fc.Arbitrary<StreamFrame> = fc.oneof(
  raftMessage.map((message) => ({ type: "raft" as const, message })),
  fc.array(bytes, { maxLength: 6 }).map((proposals) => ({ type: "proposals" as const, proposals })),
  status.map((each) => ({ type: "status" as const, status: each })),
  fc.constantFrom({ type: "ping" as const }, { type: "pong" as const }),
);

/** Decodes incoming bytes the way a peer stream does. */
class StreamDecoder {
  readonly #decoder = new FrameDecoder();

  push(chunk: Buffer): { readonly frames: readonly ReceivedFrame[]; readonly malformed: boolean } {
    const { frames, malformed } = this.#decoder.push(chunk);
    return { frames: frames.map(decodeStreamFrame), malformed };
  }
}

function encoded(frames: readonly StreamFrame[]): Buffer {
  return Buffer.concat(frames.flatMap((each) => encodeStreamFrame(each)));
}

test("Frames: every frame round-trips, however the bytes are chunked", async () => {
  await fc.assert(
    fc.property(
      fc.array(frame, { maxLength: 6 }),
      fc.iterator(fc.integer({ min: 1, max: 700 }), { minLength: Infinity }),
      (sent, cuts) => {
        const decoder = new StreamDecoder();
        const received: ReceivedFrame[] = [];
        for (let rest = encoded(sent); rest.length > 0;) {
          const size = cuts.next().value ?? 1;
          const decoded = decoder.push(rest.subarray(0, size));
          assert.equal(decoded.malformed, false);
          received.push(...decoded.frames);
          rest = rest.subarray(size);
        }
        // Cloning turns Buffer views into plain arrays.
        assert.deepEqual(structuredClone(received), structuredClone(sent));
      },
    ),
    { numRuns: 300 },
  );
});

test("Frames: a truncated frame is never delivered", async () => {
  await fc.assert(
    fc.property(frame, fc.nat(), (sent, cut) => {
      const whole = encoded([sent]);
      const decoded = new StreamDecoder().push(whole.subarray(0, cut % whole.length));
      assert.deepEqual(decoded, { frames: [], malformed: false });
    }),
  );
});

test("Frames: corrupted bytes never throw, and whatever still decodes is a well-formed frame", async () => {
  await fc.assert(
    fc.property(
      fc.array(frame, { minLength: 1, maxLength: 3 }),
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      (sent, at, flip) => {
        const bytesSent = encoded(sent);
        bytesSent[at % bytesSent.length] = (bytesSent[at % bytesSent.length] ?? 0) ^ flip;
        for (const received of new StreamDecoder().push(bytesSent).frames)
          assert.ok(received.type === "unknown" || encodeStreamFrame(received).length > 0);
      },
    ),
    { numRuns: 1_000 },
  );
});

test("Frames: random bytes either decode to a message or are skipped", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 10, maxLength: 60 }), (noise) => {
      const head = Buffer.alloc(4);
      head.writeUInt32BE(noise.length);
      noise.set([1, 0, 0, 0, 0]); // a Raft message of some kind
      for (const received of new StreamDecoder().push(Buffer.concat([head, noise])).frames) {
        if (received.type === "unknown") continue;
        // Any remaining bytes come after the known fields.
        const known = Buffer.concat(encodeStreamFrame(received)).subarray(head.length);
        assert.deepEqual(known, Buffer.from(noise.subarray(0, known.length)));
      }
    }),
    { numRuns: 2_000 },
  );
});

for (const [what, bytesSent] of [
  ["of length 0", Buffer.from("00000000", "hex")],
  ["longer than the limit", Buffer.from("0100000101", "hex")],
] as const) {
  test(`Frames: a frame ${what} is malformed, and nothing after it is read`, () => {
    const decoder = new StreamDecoder();
    assert.equal(decoder.push(bytesSent).malformed, true);
    assert.deepEqual(decoder.push(encoded([timeoutNow()])), { frames: [], malformed: true });
  });
}

const unknownFrames: readonly [string, Buffer][] = [
  ["of an unknown type", Buffer.from("0000000763000000000102", "hex")],
  ["with an unknown message type", patched(encoded([timeoutNow()]), (b) => b.fill(99, 9, 10), 0)],
  ["with a term beyond 2^53", patched(encoded([timeoutNow()]), (b) => b.fill(0xff, 10, 18), 0)],
  ["that claims 4 billion entries", patched(encoded([emptyAppend()]), (b) => b.fill(0xff, b.length - 4), 0)],
  [
    "that claims 4 billion proposals",
    patched(encoded([{ type: "proposals", proposals: [] }]), (b) => b.fill(0xff, 9), 0),
  ],
  ["with a transfer to an invalid node id", patched(encoded([transfer()]), (b) => b.fill("A", b.length - 1), 0)],
  ["with a status that is not msgpack", Buffer.from("000000060300000000c1", "hex")],
  ["with a status that lacks fields", Buffer.from("00000006030000000080", "hex")],
];

function timeoutNow(): StreamFrame {
  return { type: "raft", message: { type: "timeout-now", term: term(7) } };
}

function transfer(): StreamFrame {
  return { type: "raft", message: { type: "transfer-request", term: term(7), to: nodeId("n1") } };
}

function emptyAppend(): StreamFrame {
  const previous = { index: logIndex(1), term: term(1) };
  return {
    type: "raft",
    message: { type: "append-request", term: term(7), previous, entries: [], commitIndex: logIndex(1) },
  };
}

/** Applies `change` to a copy of the frame, and adds `longer` to its length field. */
function patched(whole: Buffer, change: (bytes: Buffer) => Buffer, longer: number): Buffer {
  const changed = change(Buffer.from(whole));
  changed.writeUInt32BE(whole.readUInt32BE(0) + longer);
  return changed;
}

for (const [what, bytesSent] of unknownFrames)
  test(`Frames: a frame ${what} is skipped, and the next one is read`, () => {
    const { frames, malformed } = new StreamDecoder().push(Buffer.concat([bytesSent, encoded([timeoutNow()])]));
    assert.deepEqual({ frames, malformed }, { frames: [{ type: "unknown" }, timeoutNow()], malformed: false });
  });

test("Frames: extra trailing bytes from a newer node are ignored", () => {
  const proposals: StreamFrame = { type: "proposals", proposals: [Buffer.of(5)] };
  for (const each of [timeoutNow(), proposals, { type: "ping" } as const, { type: "pong" } as const]) {
    const longer = patched(encoded([each]), (b) => Buffer.concat([b, Buffer.of(1, 2, 3)]), 3);
    assert.deepEqual(structuredClone(new StreamDecoder().push(longer).frames), structuredClone([each]));
  }
});

test("Frames: complete frames before a malformed one are delivered", () => {
  const { frames, malformed: closed } = new StreamDecoder().push(
    Buffer.concat([encoded([timeoutNow(), timeoutNow()]), Buffer.alloc(4)]),
  );
  assert.deepEqual({ count: frames.length, closed }, { count: 2, closed: true });
});

test("Frames: a 16 MiB frame in 1 KiB chunks is concatenated once, not copied for every chunk", (t) => {
  const proposal = Buffer.alloc(maxFrameBytes - 13, 7);
  const whole = encoded([{ type: "proposals", proposals: [proposal] }]);
  const decoder = new StreamDecoder();
  const joined = t.mock.method(Buffer, "concat");
  let count = 0;
  for (let at = 0; at < whole.length; at += 1024) count += decoder.push(whole.subarray(at, at + 1024)).frames.length;
  assert.equal(count, 1);
  assert.ok(joined.mock.callCount() <= 2, `${joined.mock.callCount()} times`);
});

test("Frames: non-consecutive entries are never sent", () => {
  const previous = { index: logIndex(4), term: term(1) };
  const entries: Entry[] = [{ index: logIndex(6), term: term(1), kind: "noop", data: new Uint8Array() }];
  const message: RaftMessage = { type: "append-request", term: term(1), previous, entries, commitIndex: logIndex(0) };
  assert.throws(() => encodeStreamFrame({ type: "raft", message }), InvariantError);
});

test("Frames: an oversized frame is never sent", () => {
  const proposals = [Buffer.alloc(maxFrameBytes)];
  assert.throws(() => encodeStreamFrame({ type: "proposals", proposals }), InvariantError);
});

test("Frames: chunks joined into a frame are freed, unless they also contain another frame", () => {
  const content = Buffer.alloc(100_000, 7);
  const sent = Buffer.concat([...encodeFrame("piece", 1, Buffer.from("small")), ...encodeFrame("piece", 2, content)]);
  const borders = [0, 40_000, 80_000, sent.length];
  const chunks = borders
    .slice(1)
    .map((end, at) => Buffer.from(Uint8Array.from(sent.subarray(borders[at], end)).buffer));
  const decoder = new FrameDecoder();
  const [small, large] = chunks.flatMap((chunk) => decoder.push(chunk).frames);
  assert.equal(small?.payload.toString(), "small");
  assert.ok(large?.payload.equals(content));
  assert.deepEqual(
    chunks.map(({ length }) => length),
    [40_000, 0, 0],
  );
});
