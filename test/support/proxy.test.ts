import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { listenOnFreePort } from "./listen-on-free-port.ts";
import { PeerNetwork } from "./peer-network.ts";

/** Two echo servers behind a `PeerNetwork`. `dial` opens a connection from n1 to n2. */
async function echoNetwork(t: TestContext) {
  const listen = () => listenOnFreePort(createServer((socket) => socket.on("error", () => undefined).pipe(socket)));
  const peers = [
    { id: "n1", port: await listen() },
    { id: "n2", port: await listen() },
  ];
  const network = await PeerNetwork.open(peers);
  t.after(() => network.close());
  const dial = async () => {
    const socket = connect(network.dialMap("n1")[String(peers[1]?.port)] ?? 0, "127.0.0.1");
    t.after(() => socket.destroy());
    await once(socket, "connect");
    return socket;
  };
  return { network, dial };
}

/** The next chunk that arrives. */
async function nextChunk(socket: Socket): Promise<string> {
  const [chunk] = (await once(socket, "data")) as [Buffer];
  return chunk.toString();
}

/** Fails if anything arrives within 100 ms. */
async function assertSilent(socket: Socket): Promise<void> {
  await assert.rejects(once(socket, "data", { signal: AbortSignal.timeout(100) }), { name: "AbortError" });
}

test("Proxy: bytes pass both ways", async (t) => {
  const { dial } = await echoNetwork(t);
  const socket = await dial();
  socket.write("hello");
  assert.equal(await nextChunk(socket), "hello");
});

test("Proxy: a cut holds bytes back, and heal delivers them", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  network.cut("n1", "n2");
  socket.write("held");
  await assertSilent(socket);
  network.heal();
  assert.equal(await nextChunk(socket), "held");
});

test("Proxy: a one-way cut lets the other direction pass", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  socket.write("first");
  assert.equal(await nextChunk(socket), "first");
  network.cutOneWay("n2", "n1");
  socket.write("second"); // reaches n2, whose echo is held
  await assertSilent(socket);
  network.cutOneWay("n1", "n2");
  network.heal();
  assert.equal(await nextChunk(socket), "second");
});

test("Proxy: cuts overlap, and bytes pass once the last of them is healed", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  const [first, second] = [network.cut("n1", "n2"), network.isolate("n1")];
  socket.write("held");
  first();
  first(); // a second call does nothing
  await assertSilent(socket);
  second();
  assert.equal(await nextChunk(socket), "held");
});

test("Proxy: jitter preserves the order, and a delay ends when its fault is healed", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  socket.setNoDelay(true);
  const heal = network.injectFault([["n1", "n2"]], { delayMs: 5, jitterMs: 40 });
  const expected = "0123456789";
  let received = "";
  const all = new Promise<void>((resolve) => {
    socket.on("data", (chunk: Buffer) => {
      received += chunk.toString();
      if (received.length >= expected.length) resolve();
    });
  });
  for (const digit of expected) {
    socket.write(digit);
    await new Promise((resolve) => setImmediate(resolve));
  }
  await all;
  assert.equal(received, expected);
  heal();
  network.injectFault([["n1", "n2"]], { delayMs: 60_000 })();
  socket.write("at once");
  assert.equal(await nextChunk(socket), "at once");
});

test("Proxy: a delay applies in each direction", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  network.delay("n1", "n2", 60);
  const startedAt = performance.now();
  socket.write("slow");
  assert.equal(await nextChunk(socket), "slow");
  assert.ok(performance.now() - startedAt >= 115, "the round trip was too fast");
});

test("Proxy: reset breaks open connections and accepts new ones", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  socket.write("up");
  assert.equal(await nextChunk(socket), "up");
  const closed = once(socket, "error");
  network.reset("n1", "n2");
  await closed;
  const again = await dial();
  again.write("again");
  assert.equal(await nextChunk(again), "again");
});

test("Proxy: connections that are reset while closing leak no sockets", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  socket.on("error", () => undefined);
  network.cut("n1", "n2");
  socket.write("held, and the end behind it");
  socket.end();
  await once(socket, "finish");
  await assertSilent(socket);
  network.heal(); // forwards the data and starts the shutdown
  const closed = new Promise((resolve) => socket.once("close", resolve));
  await network.close();
  await closed;
  await new Promise((resolve) => setImmediate(resolve));
  const left = process.getActiveResourcesInfo().filter((resource) => resource === "TCPSocketWrap");
  assert.ok(left.length <= 1, `${left.length} sockets are open; only the server's end may be`);
});

test("Proxy: data larger than its buffer passes in order", async (t) => {
  const { network, dial } = await echoNetwork(t);
  const socket = await dial();
  network.cut("n1", "n2");
  const sent = Buffer.alloc(5 << 20, "0123456789");
  socket.write(sent);
  const parts: Buffer[] = [];
  let received = 0;
  const all = new Promise<void>((resolve) => {
    socket.on("data", (chunk: Buffer) => {
      parts.push(chunk);
      received += chunk.length;
      if (received === sent.length) resolve();
    });
  });
  network.heal();
  await all;
  assert.ok(Buffer.concat(parts).equals(sent));
});
