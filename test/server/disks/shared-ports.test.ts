import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { type TestContext, test } from "node:test";
import { defaultApiLimits } from "../../../node/api/options.ts";
import { systemClock } from "../../../node/base/clock.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { SharedPorts } from "../../../node/server/disks/shared-ports.ts";

/** A starting node whose connections come from a listener in this process. */
async function open(t: TestContext, machineMetrics = async () => "") {
  const ports = new SharedPorts({ onChange: () => undefined, machineMetrics });
  const close = await ports.network.openStartupServer(
    { host: "127.0.0.1", port: 0 },
    {
      self: "n1" as NodeId,
      config: {
        adminToken: "a-token-of-some-length",
        registration: "admin",
        limits: { maxFileBytes: 1, uploadIdleMs: 1000 },
      },
      metrics: createMetrics(),
      logger: silentLogger,
      clock: systemClock,
      limits: defaultApiLimits,
      onFatal: assert.ifError,
      reasons: () => ["waiting for a disk"],
    },
  );
  const listener = createServer({ pauseOnConnect: true }, (socket) => ports.accept("api", socket.resume()));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  t.after(async () => {
    listener.close();
    await close(0);
  });
  const get = (path: string) => {
    const socket = connect((listener.address() as AddressInfo).port, "127.0.0.1").setEncoding("utf8");
    socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
    return socket;
  };
  return { ports, get };
}

test("Shared ports: a shedding node closes its idle connections, and keeps no new one alive", async (t) => {
  const { ports, get } = await open(t);
  const idle = get("/livez");
  assert.match(String(await once(idle, "data")), /Connection: keep-alive/);
  ports.shed(true);
  await once(idle.resume(), "close");
  assert.match((await get("/readyz").toArray()).join(""), /Connection: close.*waiting for a disk/s);
});

test("Shared ports: draining closes the port at once, and waits for the request in flight", async (t) => {
  const [asked, page] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const { ports, get } = await open(t, () => {
    asked.resolve();
    return page.promise;
  });
  const response = get("/metrics").toArray();
  await asked.promise;
  let isDrained = false;
  const drained = ports.drain(600_000).then(() => (isDrained = true));
  await new Promise(setImmediate);
  assert.deepEqual([ports.openPorts, isDrained], [[], false]);
  page.resolve("of_all_disks 1\n");
  assert.match((await response).join(""), /^HTTP\/1.1 200 .*of_all_disks 1/s);
  await drained;
});
