import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import type { Server } from "node:http";
import { connect } from "node:net";
import { describe, test } from "node:test";
import { EventLoopThrottle } from "../../../node/api/admission/event-loop-throttle.ts";
import { startApi } from "../support/running-api.ts";

/** A simulated event loop that the test advances tick by tick. Each tick may accept a connection. */
function loop(perTurn: number) {
  let due: (() => void)[] = [];
  const pace = new EventLoopThrottle({ defer: (task) => void due.push(task) }, perTurn);
  const server = new EventEmitter();
  pace.watch(server as Server);
  const done: number[] = [];
  const come = async (...pieces: number[]): Promise<void> => {
    for (const piece of pieces) void pace.next().then(() => done.push(piece));
    await settled();
  };
  const turn = async ({ connection = false } = {}): Promise<void> => {
    if (connection) server.emit("connection");
    const tasks = due;
    due = [];
    for (const task of tasks) task();
    await settled();
  };
  return { come, turn, done };
}

async function settled(): Promise<void> {
  for (let turns = 0; turns < 5; turns++) await Promise.resolve();
}

describe("EventLoopThrottle", async () => {
  const api = await startApi();

  test("tasks run at once up to the limit per tick, and the rest run in later ticks in FIFO order", async () => {
    const { come, turn, done } = loop(2);
    await come(1, 2, 3, 4, 5);
    assert.deepEqual(done, [1, 2]);
    await turn();
    await come(6);
    assert.deepEqual(done, [1, 2, 3, 4]);
    await turn();
    assert.deepEqual(done, [1, 2, 3, 4, 5, 6]);
    await turn();
    await come(7);
    assert.deepEqual(done, [1, 2, 3, 4, 5, 6, 7]);
  });

  test("no task runs while every tick accepts a connection, and tasks resume afterwards", async () => {
    const { come, turn, done } = loop(2);
    await turn({ connection: true });
    await come(1);
    for (let turns = 0; turns < 20; turns++) await turn({ connection: true });
    assert.deepEqual(done, []);
    await turn();
    assert.deepEqual(done, [1]);
  });

  test("tasks are not starved by an endless stream of connections", async () => {
    const { come, turn, done } = loop(1);
    await turn({ connection: true });
    await come(1, 2, 3);
    for (let turns = 0; turns < 2100; turns++) await turn({ connection: true });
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
