import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import type { Server } from "node:http";
import { connect } from "node:net";
import { describe, test } from "node:test";
import { EventLoopThrottle } from "../../../node/api/admission/event-loop-throttle.ts";
import { startApi } from "../support/running-api.ts";

/** A simulated event loop that the test advances tick by tick. Each tick may accept a connection. */
function loop(perTick: number) {
  let due: (() => void)[] = [];
  const throttle = new EventLoopThrottle({ defer: (task) => void due.push(task) }, perTick);
  const server = new EventEmitter();
  throttle.watch(server as Server);
  const done: number[] = [];
  const submit = async (...ids: number[]): Promise<void> => {
    for (const id of ids) void throttle.next().then(() => done.push(id));
    await settled();
  };
  const tick = async ({ connection = false } = {}): Promise<void> => {
    if (connection) server.emit("connection");
    const tasks = due;
    due = [];
    for (const task of tasks) task();
    await settled();
  };
  return { submit, tick, done };
}

async function settled(): Promise<void> {
  for (let ticks = 0; ticks < 5; ticks++) await Promise.resolve();
}

describe("EventLoopThrottle", async () => {
  const api = await startApi();

  test("tasks run at once up to the limit per tick, and the rest run in later ticks in FIFO order", async () => {
    const { submit, tick, done } = loop(2);
    await submit(1, 2, 3, 4, 5);
    assert.deepEqual(done, [1, 2]);
    await tick();
    await submit(6);
    assert.deepEqual(done, [1, 2, 3, 4]);
    await tick();
    assert.deepEqual(done, [1, 2, 3, 4, 5, 6]);
    await tick();
    await submit(7);
    assert.deepEqual(done, [1, 2, 3, 4, 5, 6, 7]);
  });

  test("no task runs while every tick accepts a connection, and tasks resume afterwards", async () => {
    const { submit, tick, done } = loop(2);
    await tick({ connection: true });
    await submit(1);
    for (let ticks = 0; ticks < 20; ticks++) await tick({ connection: true });
    assert.deepEqual(done, []);
    await tick();
    assert.deepEqual(done, [1]);
  });

  test("tasks are not starved by an endless stream of connections", async () => {
    const { submit, tick, done } = loop(1);
    await tick({ connection: true });
    await submit(1, 2, 3);
    for (let ticks = 0; ticks < 2100; ticks++) await tick({ connection: true });
    assert.deepEqual(done, [1, 2, 3]);
  });

  test("a health check that arrives after many list requests is handled before the first of them", async () => {
    const events: string[] = [];
    const list = api.service.list.bind(api.service);
    api.service.list = (request) => {
      events.push("list");
      return list(request);
    };
    api.server.on("request", ({ url }) => url === "/livez" && events.push("health"));
    const heads = [
      ...Array.from({ length: 40 }, () => `GET /v1/records HTTP/1.1\r\nAuthorization: ${api.client.basic}`),
      "GET /livez HTTP/1.1",
    ];
    const sockets = heads.map((head) => {
      const socket = connect(api.port, "127.0.0.1").resume();
      socket.write(`${head}\r\nHost: n1\r\nConnection: close\r\n\r\n`);
      return socket;
    });
    await Promise.all(sockets.map((socket) => once(socket, "close")));
    assert.deepEqual(events, ["health", ...Array.from({ length: 40 }, () => "list")]);
  });
});
