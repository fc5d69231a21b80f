import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { environmentOf, runCommand } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

test("Command line: a file that is damaged in transit replaces nothing, whatever its size", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 2 }, t);
  const api = await HttpClient.open(cluster, 0);
  // No header contains this byte.
  const marked = 0xfe;
  const proxy = createServer((client) => {
    const node = connect(api.port, "127.0.0.1");
    for (const socket of [client, node])
      socket.on("error", () => undefined).on("close", () => [client, node].map((each) => each.destroy()));
    client.on("data", (bytes: Buffer) => node.write(bytes.map((byte) => (byte === marked ? 0 : byte))));
    node.pipe(client);
  });
  const endpoint = `http://127.0.0.1:${await listenOnFreePort(proxy)}`;
  const environment = environmentOf([endpoint], { clientId: cluster.client, secret: cluster.secret });
  const folder = temporaryFolder(t);
  await cluster.deposit(0, "file", Buffer.from("good"));
  for (const sizeBytes of [100, 1_000_000]) {
    writeFileSync(join(folder, "file"), Buffer.alloc(sizeBytes).fill(marked, 50, 51));
    const { code, stderr } = await runCommand(["put", "file"], environment, { folder });
    assert.equal(code, 7, stderr);
    assert.ok(Buffer.from("good").equals(await cluster.retrieve(0, "file")), `of ${sizeBytes} bytes`);
  }
});
