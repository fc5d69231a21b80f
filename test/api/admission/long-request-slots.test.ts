import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { ManualClock } from "../../support/manual-clock.ts";
import { startApi } from "../support/running-api.ts";

test("Admission: a long deposit holds only one slot, even when it is authenticated again", async () => {
  const clock = new ManualClock();
  const api = await startApi({ clock, limits: { requestsInFlight: 2 } });
  const socket = connect(api.port, "127.0.0.1").setEncoding("latin1");
  const started = new Promise<void>((resolve) => {
    const deposit = api.service.deposit.bind(api.service);
    api.service.deposit = (request) => {
      resolve();
      return deposit(request);
    };
  });
  const head = `PUT /v1/files/slow HTTP/1.1\r\nHost: n1\r\nAuthorization: ${api.client.basic}\r\nConnection: close`;
  socket.write(`${head}\r\nContent-Length: 10\r\n\r\nhello`);
  await started;
  clock.advance(5000);
  socket.write("hello");
  let response = "";
  socket.on("data", (text: string) => (response += text));
  await once(socket, "close");
  assert.match(response, /^HTTP\/1.1 201 /);
});
