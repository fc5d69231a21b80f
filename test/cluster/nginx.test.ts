import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { request } from "undici";
import { basic } from "../../client/base/headers.ts";
import { DepositoClient } from "../../client/index.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { startCluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";

const manual = readFileSync(new URL("../../docs/configuration.md", import.meta.url), "utf8");
const [, location = ""] = /```nginx\n([^]*?)```/.exec(manual) ?? [];
const program = "nginx";
const skip = spawnSync(program, ["-v"]).status !== 0 && "NOT RUN: nginx is not installed";

test("Proxies: everyday requests work through nginx as the manual configures it", { skip }, async (t) => {
  const [s3Port = 0, ...proxies] = await freePorts(3);
  const [api = 0, s3 = 0] = proxies;
  const cluster = await startCluster(t, {
    nodes: 1,
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, s3: { host: "127.0.0.1", port: s3Port } })),
  });
  const apiPort = Number(new URL(cluster.node("n1").api).port);
  const folder = join(cluster.folder, "nginx");
  mkdirSync(folder);
  writeFileSync(join(folder, "nginx.conf"), configuration([[api, apiPort] as const, [s3, s3Port] as const]));
  const nginx = spawn(program, ["-p", `${folder}/`, "-c", "nginx.conf", "-e", "error.log"], { stdio: "inherit" });
  const ended = once(nginx, "exit");
  t.after(async () => {
    nginx.kill();
    await ended;
  });
  const url = `http://127.0.0.1:${api}`;
  await cluster.eventually("nginx listens", () => {
    assert.equal(nginx.exitCode, null, "nginx has exited");
    return request(`${url}/livez`).then(
      () => true,
      () => undefined,
    );
  });
  const { credentials } = await cluster.registerClient();
  const client = new DepositoClient({ endpoints: [url], ...credentials });
  const authorization = basic(credentials.clientId, credentials.secret);
  const bytes = randomBytes(20 << 20);

  await t.test("a stream of unknown length is deposited and retrieved", async () => {
    const pieces = async function* () {
      for (let at = 0; at < bytes.length; at += 1 << 20) yield bytes.subarray(at, at + (1 << 20));
    };
    assert.equal((await client.put("films/#1 100%?.mov", pieces())).size, bytes.length);
    assert.ok(Buffer.from(await (await client.get("films/#1 100%?.mov")).bytes()).equals(bytes));
  });

  await t.test("an upload in parts", async () => {
    const { sha256 } = await client.put("films/parts.mov", new Blob([bytes]), { inParts: true });
    assert.equal(sha256, createHash("sha256").update(bytes).digest("hex"));
  });

  await t.test("a request body is not buffered, so a refusal arrives before the body ends", async () => {
    const rest = Promise.withResolvers<void>();
    const body = async function* () {
      yield bytes.subarray(0, 100_000);
      await rest.promise;
    };
    const headers = { authorization, "if-none-match": "*" };
    const path = `/v1/files/films/${encodeURIComponent("#1 100%?.mov")}`;
    const refused = await request(`${url}${path}`, { method: "PUT", headers, body: Readable.from(body()) });
    assert.equal(refused.statusCode, 412);
    rest.resolve();
    await refused.body.dump();
  });

  await t.test("events arrive as they happen", async () => {
    const { statusCode, body } = await request(`${url}/v1/cluster/events`, { headers: { authorization } });
    assert.equal(statusCode, 200);
    for await (const piece of body) {
      assert.match(String(piece), /^retry: /);
      break;
    }
  });

  await t.test("S3 signatures stay valid", async () => {
    const objectRequest = {
      method: "PUT",
      url: "/day/a%20file%20%231",
      body: "by S3",
      port: s3,
      ...credentials,
      nowMs: Date.now(),
    };
    const bucket = { ...objectRequest, url: "/day", body: "" };
    for (const each of [bucket, objectRequest]) {
      const response = await request(`http://127.0.0.1:${s3}${each.url}`, {
        method: "PUT",
        headers: signRequest(each),
        body: each.body,
      });
      assert.equal(response.statusCode, 200, await response.body.text());
    }
  });
});

/** Debian's default configuration, with the manual's `location` block for each port. */
function configuration(ports: readonly (readonly [from: number, to: number])[]): string {
  const tempPaths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  const servers = ports.map(
    ([from, to]) => `server { listen 127.0.0.1:${from}; ${location.replace("127.0.0.1:4001", `127.0.0.1:${to}`)} }`,
  );
  // When started as root, nginx looks up its compiled-in user, which may not exist on this machine.
  const user = process.getuid?.() === 0 ? `user root ${execFileSync("id", ["-gn"], { encoding: "utf8" }).trim()};` : "";
  return `daemon off; master_process off; pid nginx.pid; ${user}
events { }
http {
  sendfile on; tcp_nopush on; types_hash_max_size 2048; default_type application/octet-stream; gzip on; access_log off;
  ${tempPaths.join(" ")}
  ${servers.join("\n  ")}
}
`;
}
