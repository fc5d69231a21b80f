import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { test } from "node:test";
import type { Clock } from "../../../node/base/clock.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { newBlobId } from "../../../node/base/ids.ts";
import { awaitResponse, CallConnection, type ConnectionKind } from "../../../node/peers/rpc/connection-pool.ts";
import { encodeMessage } from "../../../node/peers/rpc/exchange.ts";
import {
  type ConnectionEvents,
  type PeerConnection,
  SocketConnection,
} from "../../../node/peers/transport/connection.ts";
import { type EncodedFrame, frameTypes } from "../../../node/peers/transport/frames.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { until } from "../../support/until.ts";
import { blobInfoOf, ok } from "../support/nodes.ts";
import { bytesOf, failsWith, neverAborted, pair, readAll, startFakePeer } from "../support/pair.ts";
import { storeOne } from "../support/store-one.ts";

const bytes = bytesOf("a small blob");

interface ReceivedCall {
  readonly number: number;
  readonly socket: Socket;
  readonly send: (frame: EncodedFrame) => void;
}

/** A coordinator, and a fake peer whose responses the test supplies. */
async function withFakePeer(response: (received: ReceivedCall) => void, clock?: Clock) {
  const { cluster, coordinator, holder } = await pair();
  const sockets: Socket[] = [];
  await startFakePeer(
    cluster,
    holder.id,
    ({ type, number }, callConnection) => {
      const socket = sockets.at(-1);
      if (type === frameTypes.call && socket !== undefined)
        response({ number, socket, send: (frame) => callConnection.send(frame, "urgent") });
    },
    (socket) => sockets.push(socket),
  );
  const client = coordinator.client(clock && { clock });
  return {
    store: () => storeOne(client, holder.id, blobInfoOf(bytes), bytes),
    connections: () => sockets.length,
    openConnections: () => sockets.filter(({ destroyed }) => !destroyed).length,
    client,
    holder,
  };
}

const stored = (number: number, writeSequence = 5) => encodeMessage("answer", number, [writeSequence]);

test("Connection pool: all small calls to a peer share one connection, and responses may arrive out of order", async () => {
  const waiting: ReceivedCall[] = [];
  const { client, holder, connections } = await withFakePeer((received) => {
    waiting.push(received);
    if (waiting.length < 3) return;
    for (const [at, { number, send }] of waiting.toReversed().entries())
      send(encodeMessage("answer", number, null, [Buffer.of(at)]));
  });
  const read = async () => readAll(await client.readBlob(holder.id, newBlobId(), { start: 0, end: 1 }, neverAborted));
  assert.deepEqual(await Promise.all([read(), read(), read()]), [Buffer.of(2), Buffer.of(1), Buffer.of(0)]);
  assert.equal(connections(), 1);
});

test("Connection pool: a connection cut in the middle of a response fails the call, and the next call reconnects", async () => {
  let isCut = false;
  const { store, connections } = await withFakePeer(({ number, socket, send }) => {
    if (isCut) return send(stored(number));
    isCut = true;
    socket.write(Buffer.concat(stored(number)).subarray(0, 11), () => socket.destroy());
  });
  await assert.rejects(store(), failsWith("peer-unreachable"));
  assert.equal(await store(), 5);
  assert.equal(connections(), 2);
});

test("Connection pool: a late response to a timed-out call is not matched to another call", async () => {
  const clock = new ManualClock();
  let late: number | undefined;
  const { store, connections } = await withFakePeer(({ number, send }) => {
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
  assert.equal(connections(), 1, "a slow disk does not close the connection");
});

test("Connection pool: an unresponsive connection is closed, and the next call reconnects", async () => {
  const clock = new ManualClock();
  const { store, connections } = await withFakePeer(({ number, send }) => {
    if (connections() === 1) clock.advance(10_000);
    else send(stored(number));
  }, clock);
  for (let received = 0; received < 2; received++) await assert.rejects(store(), failsWith("peer-unreachable"));
  assert.equal(await store(), 5);
  assert.equal(connections(), 2);
});

test("Connection pool: an oversized response closes the connection", async () => {
  const { store } = await withFakePeer(({ socket }) => socket.write(Buffer.from("7fffffff09", "hex")));
  await assert.rejects(store(), failsWith("peer-unreachable"));
});

test("Connection pool: a read response of the wrong length is rejected, and an aborted read fails immediately", async () => {
  const reader = new AbortController();
  const reason = new Error("the client went away");
  let reads = 0;
  const { client, holder } = await withFakePeer(({ number, send }) => {
    reads += 1;
    if (reads === 1) send(encodeMessage("answer", number, null, [bytes]));
    else reader.abort(reason);
  });
  const read = () => client.readBlob(holder.id, blobInfoOf(bytes).blobId, { start: 0, end: 5 }, reader.signal);
  await assert.rejects(read(), failsWith("peer-refused"));
  await assert.rejects(read(), reason);
  await assert.rejects(read(), reason);
});

test("Connection pool: eight connections for long calls outlast a pause, and all are closed after ten minutes", async () => {
  const clock = new ManualClock();
  const { client, holder, connections, openConnections } = await withFakePeer(({ number, send }) => {
    send(encodeMessage("answer", number, [true]));
  }, clock);
  const callAtOnce = (length: number) =>
    Promise.all(Array.from({ length }, () => client.verify(holder.id, [blobInfoOf(bytes)], neverAborted)));
  await callAtOnce(12);
  // A steady trickle rotates through all connections, and must not leave each with the short timeout.
  for (let again = 0; again < 20; again++) await callAtOnce(1);
  assert.equal(connections(), 12);

  clock.advance(300_000);
  await until("the surplus is closed", () => openConnections() === 8);
  await callAtOnce(8);
  assert.equal(connections(), 12);

  clock.advance(600_000);
  await until("all are closed", () => openConnections() === 0);
  await callAtOnce(1);
  assert.equal(connections(), 13);
});

test("Connection pool: abortCalls fails pending calls, whether the peer is being dialed or is processing them", async () => {
  const { store, client, holder } = await withFakePeer(() => client.abortCalls(holder.id));
  const dialed = store();
  client.abortCalls(holder.id);
  await assert.rejects(dialed, failsWith("peer-unreachable"));
  await assert.rejects(store(), failsWith("peer-unreachable"));
});

test("Connection pool: a call that starts in the same tick as abortCalls fails immediately", async () => {
  const { client, holder } = await withFakePeer(({ number, send }) => send(encodeMessage("answer", number, null)));
  await client.discard(holder.id, [newBlobId()]);
  const discarding = client.discard(holder.id, [newBlobId()]);
  client.abortCalls(holder.id);
  await assert.rejects(
    discarding,
    (error) => failsWith("peer-unreachable")(error) && /stopped responding/.test(String(error)),
  );
});

test("Connection pool: a holder's errors are returned, unexpected ones without detail, and later calls succeed", async () => {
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

test("Connection pool: a node that stops closes its connections and is then unreachable", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  await storeOne(client, holder.id, blobInfoOf(bytes), bytes);
  await holder.close();
  for (let again = 0; again < 2; again++)
    await assert.rejects(client.discard(holder.id, [blobInfoOf(bytes).blobId]), failsWith("peer-unreachable"));
});

/** A connection whose remote end the test controls, with one call that times out after ten seconds. */
function fakeCall(kind: ConnectionKind = "shared") {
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
  const call = new CallConnection({ peer: "node n2", connection, kind, clock }).call("store", []);
  const receive = (type: keyof typeof frameTypes, number: number, payload = Buffer.alloc(0)) =>
    events?.frame({ type: frameTypes[type], number, payload });
  return { clock, events: ok(events), receive, response: awaitResponse(call, 10_000) };
}

test("Connection pool: a call does not time out while its bytes are still moving, however slow the link is", async () => {
  const { clock, events, receive, response } = fakeCall();
  for (const moves of [() => events.drained?.(), () => receive("working", 0), () => events.receiving?.(1)])
    for (let times = 0; times < 5; times += 1) {
      clock.advance(9_000);
      moves();
    }
  const [head, ...rest] = encodeMessage("answer", 1, "stored");
  assert.equal(head?.length, 9);
  receive("answer", 1, Buffer.concat(rest));
  assert.equal((await response).args, "stored");
});

test("Connection pool: a call on its own connection does not time out while the peer receives a piece", async () => {
  const { clock, receive, response } = fakeCall("own");
  receive("piece", 1); // the peer is ready for a blob
  for (let times = 0; times < 5; times += 1) {
    clock.advance(9_000);
    receive("working", 0);
  }
  receive("answer", 1, Buffer.concat(encodeMessage("answer", 1, "stored").slice(1)));
  assert.equal((await response).args, "stored");
});

test("Connection pool: a response queued behind a slow link extends the timeout, but a plain keep-alive does not", async () => {
  const { clock, events, receive, response } = fakeCall();
  const failed = assert.rejects(response, failsWith("peer-unreachable"));
  receive("working", 1);
  clock.advance(9_000);
  receive("working", 1, Buffer.of(1));
  clock.advance(9_000);
  receive("working", 1);
  events.drained?.(); // another call's bytes
  clock.advance(1_000);
  await failed;
});

/** Whether a call times out on a connection that accepts all bytes and never responds, while `eachSecond` runs. */
async function timesOut(eachSecond: (callConnection: CallConnection, socket: Duplex) => void): Promise<boolean> {
  const clock = new ManualClock();
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, taken) => taken() });
  const callConnection = new CallConnection({
    peer: "node n2",
    connection: new SocketConnection(socket),
    kind: "shared",
    clock,
  });
  const response = awaitResponse(callConnection.call("store", []), 10_000);
  let isOver = false;
  response.catch(() => {
    isOver = true;
  });
  for (let second = 0; second < 15; second += 1) {
    eachSecond(callConnection, socket);
    await new Promise(setImmediate);
    clock.advance(1_000);
  }
  await new Promise(setImmediate);
  return isOver;
}

test("Connection pool: sending more calls on a dead connection does not extend the timeout", async () => {
  assert.ok(await timesOut((callConnection) => callConnection.call("store", [])));
});

test("Connection pool: a response that trickles in byte by byte times out", async () => {
  const response = Buffer.concat(encodeMessage("answer", 1, "stored", [Buffer.alloc(100)]));
  const pieces = [response.subarray(0, 50), ...Array.from(response.subarray(50), (byte) => Buffer.of(byte))];
  assert.ok(await timesOut((_, socket) => socket.push(pieces.shift())));
});
