import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { test } from "node:test";
import { basicAuth } from "../../cli/local/cluster-api.ts";
import { startCluster } from "../support/cluster.ts";
import { tusUpload } from "../support/tus-upload.ts";

const MiB = 1024 * 1024;
const retryDelays = Array.from({ length: 100 }, (_, attempt) => Math.min(500, attempt * 50));

/** Starts a proxy that breaks each connection after the number of bytes given by the next element of `cuts`. */
async function openBreakingPort(target: string, cuts: number[]): Promise<{ api: string; close: () => void }> {
  const { hostname, port } = new URL(target);
  const server = createServer((client) => {
    const node = connect(Number(port), hostname);
    let leftBytes = cuts.shift() ?? Number.POSITIVE_INFINITY;
    const end = () => {
      client.destroy();
      node.destroy();
    };
    client.on("data", (chunk: Buffer) => {
      leftBytes -= chunk.length;
      if (leftBytes < 0) end();
      else if (!node.write(chunk)) client.pause();
    });
    node.on("drain", () => client.resume()).on("data", (chunk: Buffer) => client.write(chunk));
    for (const socket of [client, node]) socket.on("error", end).on("close", end);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return { api: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => server.close() };
}

test("Cluster: a resumable upload survives broken connections, a killed node and a lost node", async (t) => {
  const cluster = await startCluster(t, { config: { repair: { graceMs: 2000 } } });
  const client = await cluster.registerClient();
  const authorization = basicAuth(client.credentials);
  const bytes = randomBytes(16 * MiB);
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  const retrieved = async (name: string) => bytes.equals((await client.retrieve("n2", name)).bytes);
  const offsetAt = async (node: string, upload: string) => {
    const reply = await client.send(node, "HEAD", upload, { headers: { "tus-resumable": "1.0.0" } });
    return reply.status === 200 ? Number(reply.header("upload-offset")) : undefined;
  };

  await t.test("the client resumes after each broken connection", async () => {
    const cuts = [100, 3 * MiB, 5000, 700_000, 6 * MiB, 1, 2 * MiB];
    const port = await openBreakingPort(cluster.node("n1").api, cuts);
    t.after(port.close);
    const methods: string[] = [];
    const last = await tusUpload(bytes, {
      api: port.api,
      authorization,
      metadata: { name: "broken", replicas: "3", sha256 },
      retryDelaysMs: retryDelays,
      onResponse: (method, response) => methods.push(`${method} ${response.getStatus()}`),
    });
    assert.deepEqual(cuts, [], "every cut happened");
    assert.equal(last.getHeader("Deposito-Outcome"), "created");
    assert.ok(methods.includes("HEAD 200"), methods.join(", "));
    assert.ok(await retrieved("broken"));
  });

  await t.test(
    "the upload's node is killed midway: once it is back, the upload resumes through another node",
    async () => {
      let upload = "";
      const killed = Promise.withResolvers<void>();
      const first = tusUpload(bytes, {
        api: cluster.node("n1").api,
        authorization,
        metadata: { name: "killed", sha256 },
        partBytes: 5 * MiB,
        onResponse: (method, response) => {
          upload = response.getHeader("Location") ?? upload;
          if (method === "PATCH") cluster.node("n1").kill().then(killed.resolve, killed.reject);
        },
      });
      await assert.rejects(first);
      await killed.promise;
      cluster.node("n1").start();
      const offset = await cluster.eventually("the upload is available again", () => offsetAt("n2", upload));
      assert.ok(offset >= 5 * MiB, `only ${offset} of the acknowledged bytes were kept`);
      const uploadUrl = `${cluster.node("n3").api}${upload}`;
      await tusUpload(bytes, { api: cluster.node("n3").api, authorization, metadata: {}, uploadUrl });
      assert.ok(await retrieved("killed"));
    },
  );

  await t.test("the upload's node never returns: the client gets 404, and tus-js-client starts over", async () => {
    await cluster.waitReady();
    const created = await client.send("n1", "POST", "/v1/uploads", {
      headers: {
        "tus-resumable": "1.0.0",
        "upload-length": String(bytes.length),
        "upload-metadata": `name ${Buffer.from("lost").toString("base64")}`,
      },
    });
    await cluster.node("n1").kill();
    const uploadUrl = `${cluster.node("n2").api}${created.header("location")}`;
    const metadata = { name: "lost", sha256 };
    const responses: string[] = [];
    await tusUpload(bytes, {
      api: cluster.node("n2").api,
      authorization,
      metadata,
      uploadUrl,
      retryDelaysMs: retryDelays,
      onResponse: (method, response) => responses.push(`${method} ${response.getStatus()}`),
    });
    const [first, second] = responses.filter((response) => response !== "HEAD 423");
    assert.deepEqual([first, second], ["HEAD 404", "POST 201"], responses.join(", "));
    assert.ok(await retrieved("lost"));
  });
});
