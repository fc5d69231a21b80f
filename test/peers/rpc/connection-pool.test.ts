import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { test } from "node:test";
import type { Clock } from "../../../node/base/clock.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { newBlobId } from "../../../node/base/ids.ts";
import { awaitResponse, CallConnection } from "../../../node/peers/rpc/connection-pool.ts";
import { encodeMessage } from "../../../node/peers/rpc/exchange.ts";
import {
  type ConnectionEvents,
  type PeerConnection,
  SocketConnection,
} from "../../../node/peers/transport/connection.ts";
import { type EncodedFrame, frameTypes } from "../../../node/peers/transport/frames.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { blobInfoOf, ok } from "../support/nodes.ts";
import { bytesOf, failsWith, neverAborted, pair, readAll, startFakePeer } from "../support/pair.ts";
import { storeOne } from "../support/store-one.ts";

const bytes = bytesOf("a small blob");

interface RequestContext {
  readonly number: number;
  readonly socket: Socket;
  readonly send: (frame: EncodedFrame) => void;
}

/** A door, and a member in whose place the test answers each call. */
async function answeredBy(answer: (asked: RequestContext) => void, clock?: Clock) {
  const { cluster, coordinator, holder } = await pair();
  const sockets: Socket[] = [];
  await startFakePeer(
    cluster,
    holder.id,
    ({ type, number }, line) => {
      const socket = sockets.at(-1);
      if (type === frameTypes.call && socket !== undefined)
        answer({ number, socket, send: (frame) => line.send(frame, "urgent") });
    },
    (socket) => sockets.push(socket),
  );
  const client = coordinator.client(clock && { clock });
  return {
    store: () => storeOne(client, holder.id, blobInfoOf(bytes), bytes),
    connections: () => sockets.length,
    client,
    holder,
  };
}

const stored = (number: number, staged = 5) => encodeMessage("answer", number, [staged]);

test("Call lines: all small calls to a peer share one connection, and answers may overtake each other", async () => {
  const waiting: RequestContext[] = [];
  const { client, holder, connections } = await answeredBy((asked) => {
    waiting.push(asked);
    if (waiting.length < 3) return;
    for (const [at, { number, send }] of waiting.toReversed().entries())
      send(encodeMessage("answer", number, null, [Buffer.of(at)]));
  });
  const read = async () => readAll(await client.readBlob(holder.id, newBlobId(), { start: 0, end: 1 }, neverAborted));
  assert.deepEqual(await Promise.all([read(), read(), read()]), [Buffer.of(2), Buffer.of(1), Buffer.of(0)]);
  assert.equal(connections(), 1);
});

test("Call lines: a connection cut in the middle of an answer fails what was asked, and the next call dials anew", async () => {
  let isCut = false;
  const { store, connections } = await answeredBy(({ number, socket, send }) => {
    if (isCut) return send(stored(number));
    isCut = true;
    socket.write(Buffer.concat(stored(number)).subarray(0, 11), () => socket.destroy());
  });
  await assert.rejects(store(), failsWith("peer-unreachable"));
  assert.equal(await store(), 5);
  assert.equal(connections(), 2);
});

test("Call lines: an answer that comes after its call was given up answers no other", async () => {
  const clock = new ManualClock();
  let late: number | undefined;
  const { store, connections } = await answeredBy(({ number, send }) => {
    if (late === undefined) {
      late = number;
      clock.advance(10_000);
      return;
    }
    send(stored(late, 99));
    send(stored(number));
  }, clock);
  await assert.rejects(store(), failsWith("peer-unreachable"));
  assert.equal(await store(), 5);
  assert.equal(connections(), 1, "a slow disk is no reason to hang up");
});

test("Call lines: a connection that carries nothing any more is given up, and the next call dials anew", async () => {
  const clock = new ManualClock();
  const { store, connections } = await answeredBy(({ number, send }) => {
    if (connections() === 1) clock.advance(10_000);
    else send(stored(number));
  }, clock);
  for (let asked = 0; asked < 2; asked++) await assert.rejects(store(), failsWith("peer-unreachable"));
  assert.equal(await store(), 5);
  assert.equal(connections(), 2);
});

test("Call lines: an answer larger than any may be ends the connection", async () => {
  const { store } = await answeredBy(({ socket }) => socket.write(Buffer.from("7fffffff09", "hex")));
  await assert.rejects(store(), failsWith("peer-unreachable"));
});

test("Call lines: a read with other bytes than asked for is refused, and one that is aborted waits for nothing", async () => {
  const reader = new AbortController();
  const reason = new Error("the client went away");
  let reads = 0;
  const { client, holder } = await answeredBy(({ number, send }) => {
    reads += 1;
    if (reads === 1) send(encodeMessage("answer", number, null, [bytes]));
    else reader.abort(reason);
  });
  const read = () => client.readBlob(holder.id, blobInfoOf(bytes).blobId, { start: 0, end: 5 }, reader.signal);
  await assert.rejects(read(), failsWith("peer-refused"));
  await assert.rejects(read(), reason);
  await assert.rejects(read(), reason);
});

test("Call lines: one that was used for a long call is used again, and closed when nothing needs it", async () => {
  const clock = new ManualClock();
  const closed = Promise.withResolvers<void>();
  const { client, holder, connections } = await answeredBy(({ number, socket, send }) => {
    socket.once("close", () => closed.resolve());
    send(encodeMessage("answer", number, [true]));
  }, clock);
  for (let again = 0; again < 3; again++) await client.verify(holder.id, [blobInfoOf(bytes)], neverAborted);
  assert.equal(connections(), 1);
  clock.advance(30_000);
  await closed.promise;
  await client.verify(holder.id, [blobInfoOf(bytes)], neverAborted);
  assert.equal(connections(), 2);
});

test("Call lines: a peer that is given up while it is dialed, or works, fails all that waits for it", async () => {
  const { store, client, holder } = await answeredBy(() => client.abortCalls(holder.id));
  const dialed = store();
  client.abortCalls(holder.id);
  await assert.rejects(dialed, failsWith("peer-unreachable"));
  await assert.rejects(store(), failsWith("peer-unreachable"));
});

test("Call lines: a call that begins in the moment in which its peer is given up fails at once", async () => {
  const { client, holder } = await answeredBy(({ number, send }) => send(encodeMessage("answer", number, null)));
  await client.discard(holder.id, [newBlobId()]);
  const discarding = client.discard(holder.id, [newBlobId()]);
  client.abortCalls(holder.id);
  await assert.rejects(discarding, (error) => failsWith("peer-unreachable")(error) && /is silent/.test(String(error)));
});

test("Call lines: why a holder could not is told, but for its mistakes, and the stream goes on", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  const store = () => storeOne(client, holder.id, blobInfoOf(bytes), bytes);
  holder.holder.refuseWith = new DepositoError("not-enough-space", "full");
  await assert.rejects(store(), failsWith("not-enough-space"));
  holder.holder.refuseWith = new TypeError("an ordinary mistake");
  await assert.rejects(store(), (error) => failsWith("peer-refused")(error) && !/ordinary/.test(String(error)));
  holder.holder.refuseWith = undefined;
  await store();
  assert.deepEqual(holder.fatal, []);
});

test("Call lines: a node that stops ends them, and is unreachable from then on", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  await storeOne(client, holder.id, blobInfoOf(bytes), bytes);
  await holder.close();
  for (let again = 0; again < 2; again++)
    await assert.rejects(client.discard(holder.id, [blobInfoOf(bytes).blobId]), failsWith("peer-unreachable"));
});

/** A line whose other end a test plays, with one call on it that must be answered within ten seconds. */
function playedCall() {
  const clock = new ManualClock();
  let events: ConnectionEvents | undefined;
  const connection: PeerConnection = {
    send: () => undefined,
    written: async () => undefined,
    pause: () => undefined,
    resume: () => undefined,
    listen: (given) => void (events = given),
    close: () => undefined,
  };
  const call = new CallConnection({ peer: "node n2", connection, kind: "shared", clock }).call("store", []);
  const hear = (type: keyof typeof frameTypes, number: number, payload = Buffer.alloc(0)) =>
    events?.frame({ type: frameTypes[type], number, payload });
  return { clock, events: ok(events), hear, answer: awaitResponse(call, 10_000) };
}

test("Call lines: the time for an answer does not begin before the call has arrived, however slow the link is", async () => {
  const { clock, events, hear, answer } = playedCall();
  for (const moves of [() => events.drained?.(), () => hear("working", 0), () => events.receiving?.(1)])
    for (let times = 0; times < 5; times += 1) {
      clock.advance(9_000);
      moves();
    }
  const [head, ...rest] = encodeMessage("answer", 1, "stored");
  assert.equal(head?.length, 9);
  hear("answer", 1, Buffer.concat(rest));
  assert.equal((await answer).args, "stored");
});

test("Call lines: an answer that is ready and waits for the link is waited for; a peer that only works on is not", async () => {
  const { clock, events, hear, answer } = playedCall();
  const failed = assert.rejects(answer, failsWith("peer-unreachable"));
  hear("working", 1);
  clock.advance(9_000);
  hear("working", 1, Buffer.of(1));
  clock.advance(9_000);
  hear("working", 1);
  events.drained?.(); // another call's bytes
  clock.advance(1_000);
  await failed;
});

/** Whether a call is given up in time, while `eachSecond` happens on its connection, which takes all bytes and answers nothing. */
async function isGivenUp(eachSecond: (line: CallConnection, socket: Duplex) => void): Promise<boolean> {
  const clock = new ManualClock();
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, taken) => taken() });
  const line = new CallConnection({ peer: "node n2", connection: new SocketConnection(socket), kind: "shared", clock });
  const answer = awaitResponse(line.call("store", []), 10_000);
  let isOver = false;
  answer.catch(() => {
    isOver = true;
  });
  for (let second = 0; second < 15; second += 1) {
    eachSecond(line, socket);
    await new Promise(setImmediate);
    clock.advance(1_000);
  }
  await new Promise(setImmediate);
  return isOver;
}

test("Call lines: further calls show nothing of a connection that carries none", async () => {
  assert.ok(await isGivenUp((line) => line.call("store", [])));
});

test("Call lines: an answer of which a byte comes now and then is given up", async () => {
  const answer = Buffer.concat(encodeMessage("answer", 1, "stored", [Buffer.alloc(100)]));
  const pieces = [answer.subarray(0, 50), ...Array.from(answer.subarray(50), (byte) => Buffer.of(byte))];
  assert.ok(await isGivenUp((_, socket) => socket.push(pieces.shift())));
});
