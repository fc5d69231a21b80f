import assert from "node:assert/strict";
import { once } from "node:events";
import type { Socket } from "node:net";
import { describe, test } from "node:test";
import type { NodeId, Version } from "../../../../../node/base/ids.ts";
import type { FileName } from "../../../../../node/catalog/model/names.ts";
import type { ClusterEvent } from "../../../../../node/service/cluster/cluster-events.ts";
import type { ReplicaEvent } from "../../../../../node/service/types.ts";
import { ManualClock } from "../../../../support/manual-clock.ts";
import { until } from "../../../../support/until.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { head, RawConnection } from "../../../support/raw-http.ts";
import { adminToken, newClient, startApi } from "../../../support/running-api.ts";

const n2 = "n2" as NodeId;

describe("GET /v1/cluster/events", async () => {
  const clock = new ManualClock();
  const api = await startApi({ clock, limits: { eventStreams: 3 } });
  const { port, service, client } = api;
  // The tests call the service's listeners directly, to emit more events than a cluster would produce.
  const listeners = new Set<(event: ClusterEvent) => void>();
  const fileListeners = new Map<(event: ReplicaEvent) => void, string>();
  const { clusterEvents, replicaEvents } = service;
  service.clusterEvents = (listener) => {
    const unsubscribe = clusterEvents(listener);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      unsubscribe();
    };
  };
  service.replicaEvents = (grant, listener) => {
    const unsubscribe = replicaEvents(grant, listener);
    fileListeners.set(listener, grant.clientId);
    return () => {
      fileListeners.delete(listener);
      unsubscribe();
    };
  };
  const request = (authorization: string, query = "") =>
    head(`GET /v1/cluster/events${query} HTTP/1.1`, "Host: x", `Authorization: ${authorization}`);
  const open = async (authorization = `Bearer ${adminToken}`, query = ""): Promise<RawConnection> => {
    const connection = await RawConnection.open(port);
    connection.write(request(authorization, query));
    await connection.until('"term":1}\n\n');
    return connection;
  };
  const waitForNoListeners = async (): Promise<void> => {
    await until("no listener is left", () => listeners.size === 0);
  };
  const emitNodeEvents = (count: number): void => {
    for (const listener of listeners)
      for (let each = 0; each < count; each++) listener({ type: "node", node: n2, state: "down" });
  };

  test("starts with the current state and then sends each change, also to clients", async () => {
    const connection = await open(client.basic);
    emitNodeEvents(1);
    for (const listener of listeners) listener({ type: "member", node: n2, membership: "removed" });
    const text = await connection.until('"removed"}\n\n');
    assert.match(text, /^HTTP\/1.1 200 OK\r\n/);
    assert.match(text, /\r\nContent-Type: text\/event-stream; charset=utf-8\r\n/);
    assert.match(text, /event: leader\ndata: {"leader":"n1","term":1}\n\n/);
    assert.match(text, /event: node\ndata: {"id":"n2","state":"down"}\n\n/);
    assert.match(text, /event: member\ndata: {"id":"n2","membership":"removed"}\n\n/);
    connection.socket.destroy();
    await waitForNoListeners();
  });

  test("sends no more events after its secret is replaced, and closes soon even if it is idle", async () => {
    const { client: owner, secret } = await service.registerClient(undefined);
    const basic = `Basic ${Buffer.from(`${owner.clientId}:${secret}`).toString("base64")}`;
    const stream = await open(basic);
    await service.resetSecret(owner.clientId);
    emitNodeEvents(1);
    assert.ok(!(await stream.until("\r\n0\r\n\r\n")).includes('"down"'));
    await waitForNoListeners();
    const renewed = await service.registerClient(undefined);
    const quiet = await open(`Basic ${Buffer.from(`${renewed.client.clientId}:${renewed.secret}`).toString("base64")}`);
    const operator = await open();
    await service.resetSecret(renewed.client.clientId);
    clock.advance(1000);
    await quiet.until("\r\n0\r\n\r\n");
    assert.equal(listeners.size, 1, "the operator's stream stays open");
    operator.socket.destroy();
    await waitForNoListeners();
  });

  test("sends repair and drain events only to operators, and file events to the client that owns the file", async () => {
    const [operators, clients] = [await open(), await open(client.basic)];
    const lacking = { missing: 1, damaged: 1, away: 0, unplaced: 0, short: 1, atRisk: 0, unreadable: 0, lost: 0 };
    const replicas = { present: 5, missing: 0, pendingDeletion: 1 };
    for (const listener of listeners) {
      listener({ type: "repair", ...lacking });
      listener({ type: "emptying", node: n2, condition: "draining", replicas });
    }
    const counts = { replicas: 3, present: 2, missing: 1, state: "short" } as const;
    const progress = { name: "a" as FileName, version: 7 as Version, ...counts };
    assert.deepEqual([...fileListeners.values()], [client.clientId]);
    for (const listener of fileListeners.keys()) listener({ type: "file", ...progress });
    emitNodeEvents(1);
    const all = await operators.until('"down"}\n\n');
    assert.ok(all.includes(`event: repair\ndata: ${JSON.stringify(lacking)}\n\n`), all);
    assert.ok(
      all.includes(`event: emptying\ndata: {"id":"n2","condition":"draining","present":5,"missing":0,"doomed":1}\n\n`),
    );
    const clientText = await clients.until('"down"}\n\n');
    assert.ok(clientText.includes(`event: file\ndata: ${JSON.stringify(progress)}\n\n`), clientText);
    assert.doesNotMatch(clientText, /repair|emptying/);
    for (const { socket } of [operators, clients]) socket.destroy();
    await waitForNoListeners();
    assert.equal(fileListeners.size, 0);
  });

  test("sends periodic keep-alive comments", async () => {
    const connection = await open();
    clock.advance(15_000);
    await connection.until(": keep-alive\n\n");
    connection.socket.destroy();
    await waitForNoListeners();
  });

  test("disconnects a client that does not read its events", async () => {
    const connection = await open();
    connection.socket.pause();
    for (let batches = 0; listeners.size > 0; batches++) {
      assert.ok(batches < 10_000, "the client was never disconnected");
      emitNodeEvents(500);
      await new Promise((resolve) => setImmediate(resolve));
    }
  });

  test("limits each client to its share of the streams, and always serves operators", async () => {
    const streams = [await open(client.basic), await open(client.basic)];
    const refused = await api.http.get("/v1/cluster/events").set("Authorization", client.basic);
    assertProblem(refused, "too-many-requests");
    streams.push(await open((await newClient(service)).basic));
    for (const _ of [1, 2, 3]) streams.push(await open());
    for (const { socket } of streams) socket.destroy();
    await waitForNoListeners();
    (await open(client.basic)).socket.destroy();
    await waitForNoListeners();
  });

  test("a client that disconnects during authentication takes no slot", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    service.beforeCredentials = promise;
    const arrived = once(api.server, "request");
    const connection = await RawConnection.open(port);
    connection.write(request(client.basic));
    const [{ socket }] = (await arrived) as [{ socket: Socket }];
    connection.socket.destroy();
    await once(socket, "close");
    resolve();
    await service.authenticate(client); // waits for the same read barrier
    await new Promise((next) => setImmediate(next));
    assert.equal(listeners.size, 0);
  });

  test("sends changes of files only on request, and not for the admin token", async () => {
    const [plain, watching] = [await open(client.basic), await open(client.basic, "?changes=a")];
    await api.http.put("/v1/files/a").set("Authorization", client.basic).send("abc");
    const change = /event: change\ndata: {"event":"ObjectCreated:Put","name":"a","at":"[^"]+","size":3}\n\n/;
    assert.match(await watching.until('"size":3}\n\n'), change);
    emitNodeEvents(1);
    assert.doesNotMatch(await plain.until('"down"}\n\n'), /event: change/);
    for (const { socket } of [plain, watching]) socket.destroy();
    await waitForNoListeners();
    assertProblem(
      await api.http.get("/v1/cluster/events?changes=").set("Authorization", `Bearer ${adminToken}`),
      "forbidden",
    );
  });

  test("all streams close when the node stops, also those that are not read or that open later", async () => {
    const stalled = await open();
    stalled.socket.pause();
    emitNodeEvents(150_000);
    const connection = await open();
    api.closeStreams();
    await connection.until("\r\n0\r\n\r\n");
    await waitForNoListeners();
    const late = await RawConnection.open(port);
    late.write(request(client.basic));
    await once(late.socket, "close");
  });

  test("HEAD returns the content type and does not stream", async () => {
    const reply = await api.http.head("/v1/cluster/events").set("Authorization", `Bearer ${adminToken}`);
    assert.equal(reply.status, 200);
    assert.match(reply.headers["content-type"] ?? "", /^text\/event-stream/);
  });
});
