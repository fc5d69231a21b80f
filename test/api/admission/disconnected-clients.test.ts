import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { describe, test } from "node:test";
import { adminToken, startApi } from "../support/running-api.ts";

describe("API: a request has no effect if its client disconnected before the node read it", async () => {
  const api = await startApi();
  const done: string[] = [];
  for (const operation of ["registerClient", "editClient", "moveLeadership", "removeMember"] as const) {
    const act = api.service[operation].bind(api.service) as (...args: unknown[]) => Promise<never>;
    api.service[operation] = (...args: unknown[]) => {
      done.push(operation);
      return act(...args);
    };
  }

  /** Delivers a request together with the close of its connection, as a paused process would find them. */
  async function sendAndDisconnect(head: string, body = ""): Promise<void> {
    const socket = connect(api.port, "127.0.0.1");
    await once(socket, "connect");
    const fields = ["Host: n1", `Content-Length: ${body.length}`, "Content-Type: application/json"];
    socket.write(`${head}\r\n${fields.join("\r\n")}\r\nAuthorization: Bearer ${adminToken}\r\n\r\n${body}`);
    const received = once(api.server, "request");
    socket.destroy();
    const [, response] = (await received) as [unknown, NodeJS.EventEmitter & { readonly destroyed: boolean }];
    if (!response.destroyed) await once(response, "close");
  }

  test("no client is registered", async () => {
    await sendAndDisconnect("POST /v1/clients HTTP/1.1");
    assert.deepEqual(done, []);
    await api.http.post("/v1/clients").expect(201);
    assert.deepEqual(done, ["registerClient"]);
  });

  test("no client is changed", async () => {
    done.length = 0;
    const { clientId } = api.client;
    await sendAndDisconnect(`PATCH /v1/clients/${clientId} HTTP/1.1`, JSON.stringify({ disabled: false }));
    assert.deepEqual(done, []);
  });

  test("no node is removed, and leadership is not transferred", async () => {
    done.length = 0;
    await sendAndDisconnect("DELETE /v1/cluster/nodes/n2 HTTP/1.1");
    await sendAndDisconnect("POST /v1/cluster/leader HTTP/1.1", JSON.stringify({ to: "n2" }));
    assert.deepEqual(done, []);
  });
});
