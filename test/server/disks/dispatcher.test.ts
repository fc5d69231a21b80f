import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { Dispatcher, maxWaitMs, type Receiver } from "../../../node/server/disks/dispatcher.ts";
import { freePorts } from "../../support/free-ports.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** Responds to each connection with its name. */
function receiver(name: string, rank: number): Receiver {
  return { rank: () => rank, offer: (_port, socket) => new Promise((taken) => socket.write(name, () => taken(true))) };
}

async function open(t: TestContext, receivers: () => readonly Receiver[]) {
  const [port = 0] = await freePorts(1);
  const clock = new ManualClock();
  const dispatcher = new Dispatcher({ receivers, clock, logger: silentLogger });
  await dispatcher.listen("s3", { host: "127.0.0.1", port });
  t.after(() => dispatcher.close());
  const call = async () => (await connect(port, "127.0.0.1").setEncoding("utf8").toArray()).join("");
  return { clock, port, call };
}

test("Dispatcher: the receivers of the highest rank take turns", async (t) => {
  const receivers = [receiver("starting", 1), receiver("a", 2), receiver("b", 2)];
  const { call } = await open(t, () => receivers);
  assert.deepEqual([await call(), await call(), await call()], ["a", "b", "a"]);
});

test("Dispatcher: a hung receiver holds up one connection, which goes to another when it exits", async (t) => {
  const [offered, exit] = [Promise.withResolvers<void>(), Promise.withResolvers<boolean>()];
  const offer = () => {
    offered.resolve();
    return exit.promise;
  };
  const receivers = [{ rank: () => 1, offer }, receiver("b", 1)];
  const { call } = await open(t, () => receivers);
  const held = call();
  await offered.promise;
  assert.deepEqual([await call(), await call()], ["b", "b"]);
  receivers.shift();
  exit.resolve(false);
  assert.equal(await held, "b");
});

test("Dispatcher: a connection that no receiver can serve is closed after a while", async (t) => {
  const asked = Promise.withResolvers<void>();
  const { clock, port } = await open(t, () => {
    asked.resolve();
    return [receiver("closed", 0)];
  });
  const socket = connect(port, "127.0.0.1").resume();
  await asked.promise;
  clock.advance(maxWaitMs);
  await once(socket, "close");
  assert.equal(socket.bytesRead, 0);
});
