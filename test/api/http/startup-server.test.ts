import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, test } from "node:test";
import supertest from "supertest";
import { createStartupServer } from "../../../node/api/http/startup-server.ts";
import { defaultApiLimits } from "../../../node/api/options.ts";
import { systemClock } from "../../../node/base/clock.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { assertProblem } from "../support/problem-assertions.ts";
import { adminToken } from "../support/running-api.ts";

describe("the startup server", async () => {
  const fatal: unknown[] = [];
  const server = createStartupServer({
    self: "n1" as NodeId,
    config: { adminToken, registration: "open", metrics: "admin", limits: { maxFileBytes: 1, uploadIdleMs: 1 } },
    metrics: createMetrics(),
    logger: silentLogger,
    clock: systemClock,
    limits: defaultApiLimits,
    consolePage: async () => undefined,
    onFatal: (error) => fatal.push(error),
    reasons: () => ["the catalog is damaged", "n2 has none either"],
  });
  await listenOnFreePort(server);
  const http = supertest(server);

  test("reports that the node is live but not ready, with the reasons", async () => {
    assert.deepEqual((await http.get("/livez")).body, { live: true, node: "n1" });
    const ready = await http.get("/readyz");
    assert.equal(ready.status, 503);
    assert.deepEqual(ready.body, { ready: false, reasons: ["the catalog is damaged", "n2 has none either"] });
  });

  test("serves the problem pages, and metrics to authorized requests", async () => {
    assertProblem(await http.get("/metrics"), "unauthenticated");
    assert.equal((await http.get("/metrics").set("Authorization", `Bearer ${adminToken}`)).status, 200);
    assert.match((await http.get("/problems/no-quorum")).text, /<h1>/);
  });

  test("HEAD of an upload returns 423 with Retry-After, because other errors make a tus client restart the upload", async () => {
    const reply = await http.head("/v1/uploads/n1.0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a").set("Tus-Resumable", "1.0.0");
    assert.deepEqual([reply.status, reply.headers["retry-after"]], [423, "2"]);
  });

  test("all other requests get no-quorum with the reasons, with or without credentials", async () => {
    for (const pending of [
      http.get("/v1/cluster").set("Authorization", "Bearer whatever"),
      http.put("/v1/files/a").send("bytes"),
      http.post("/v1/clients").send({ label: "me" }),
      http.get("/nowhere"),
    ]) {
      const reply = await pending;
      assertProblem(reply, "no-quorum");
      assert.match(reply.body.detail, /the catalog is damaged; n2 has none either/);
      assert.equal(typeof reply.headers["retry-after"], "string");
    }
    assert.deepEqual(fatal, []);
  });

  test("a request with Expect: 100-continue is refused at once", async () => {
    const { port } = server.address() as AddressInfo;
    const sent = request({ port, method: "PUT", path: "/v1/files/a", headers: { Expect: "100-continue" } });
    sent.on("continue", () => assert.fail("unexpected 100 Continue"));
    sent.flushHeaders();
    const [reply] = (await once(sent, "response")) as [IncomingMessage];
    assert.equal(reply.statusCode, 503);
    sent.destroy();
  });
});
