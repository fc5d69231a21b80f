/** Large uploads of the command and of a guest's page, through real nginx and real Traefik. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { type TestContext, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { DepositoClient } from "../../client/index.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { lacks } from "../support/needs.ts";
import { lacksNginx, startNginx } from "../support/nginx.ts";
import { bundled } from "../support/node-bundle.ts";
import { temporaryFolder } from "../support/serve.ts";
import { startTraefik } from "../support/traefik.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

const admin = { clientId: root.id, secret: root.secret };
const variables = { DEPOSITO_CLIENT_ID: root.id, DEPOSITO_CLIENT_SECRET: root.secret, DEPOSITO_PROFILES: "none" };

/** Returns two ways to upload a file through a proxy. Each checks that its file has arrived whole. */
async function start(t: TestContext) {
  const browser = await openBrowser(t);
  const { api } = await startServer(t, { DEPOSITO_BUCKETS: "inbox" });
  const client = new DepositoClient({ endpoints: [api], ...admin });
  const folder = temporaryFolder(t);
  const fileOf = (sizeBytes: number) => {
    const [path, bytes] = [join(folder, `${sizeBytes}.mov`), randomBytes(sizeBytes)];
    writeFileSync(path, bytes);
    return { path, sha256: createHash("sha256").update(bytes).digest("hex") };
  };
  type Upload = (url: string, file: ReturnType<typeof fileOf>) => Promise<void>;
  const storedIn = async (prefix: string) => (await client.page({ prefix })).records.map(({ sha256 }) => sha256);
  let count = 0;
  const byCommand: Upload = async (url, { path, sha256 }) => {
    const prefix = `inbox/${++count}/`;
    const env = { ...process.env, ...variables, DEPOSITO_ENDPOINTS: url };
    const args = [bundled("main"), "put", path, "--prefix", prefix];
    await promisify(execFile)(process.execPath, args, { env, signal: t.signal });
    assert.deepEqual(await storedIn(prefix), [sha256]);
  };
  const byGuest: Upload = async (url, { path, sha256 }) => {
    const prefix = `inbox/${++count}/`;
    const link = await client.folderLinks.create({ folder: prefix, kind: "upload" });
    const { page } = await ConsoleUser.open(browser, url, {}, `/console${new URL(link.url).hash}`);
    await page.locator("input[type=file]").setInputFiles(path);
    await page.getByText("1 file uploaded").waitFor({ timeout: 3 * hangTimeoutMs });
    assert.deepEqual(await storedIn(prefix), [sha256]);
  };
  return { api, fileOf, byCommand, byGuest };
}

/** Returns the URL of a line to `port`. `speedAt` gives its bytes per second, for what it has carried and its age. */
async function lineTo(port: number, speedAt: (carriedBytes: number, ageMs: number) => number): Promise<string> {
  let carriedBytes = 0;
  let firstMs: number | undefined;
  let freeAtMs = 0;
  async function* throttle(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      const nowMs = performance.now();
      carriedBytes += chunk.length;
      if (carriedBytes > 100_000) firstMs ??= nowMs; // the upload has begun
      const needsMs = (1000 * chunk.length) / speedAt(carriedBytes, nowMs - (firstMs ?? nowMs));
      freeAtMs = Math.max(freeAtMs, nowMs - 100) + needsMs; // makes up for late timers
      if (freeAtMs > nowMs) await delay(freeAtMs - nowMs);
      yield chunk;
    }
  }
  const server = createServer((near) => {
    const far = connect({ host: "127.0.0.1", port });
    far.pipe(near);
    pipeline(near, throttle, far).catch(() => near.destroy());
  });
  return `http://127.0.0.1:${await listenOnFreePort(server)}`;
}

test("Proxies: 300 MB pass nginx with a limit of 100 MB, or with its default", { skip: lacksNginx }, async (t) => {
  const { api, fileOf, byCommand, byGuest } = await start(t);
  const sites = ["client_max_body_size 100000000;", ""].map((limit) => ({
    upstreamPort: Number(new URL(api).port),
    isPlain: true,
    edit: (block: string) => block.replace("client_max_body_size 0;", limit),
  }));
  const film = fileOf(300e6);
  for (const url of (await startNginx(t, sites)).urls) await Promise.all([byCommand(url, film), byGuest(url, film)]);
});

test("Proxies: uploads of more than a minute pass Traefik at its defaults", { skip: lacks("traefik") }, async (t) => {
  const { api, fileOf, byCommand, byGuest } = await start(t);
  const port = await startTraefik(t, api);
  const slow = () => 4e6;
  // Traefik ends the request that is under way on each of these lines.
  const turnsSlow = (carriedBytes: number, ageMs: number) => (carriedBytes > 5e6 && ageMs < 70_000 ? 3e5 : 1e8);
  const crawls = (_: number, ageMs: number) => (ageMs < 70_000 ? 1e5 : 1e8);
  const [film, clip, photo] = [fileOf(300e6), fileOf(80e6), fileOf(8e6)];
  await Promise.all(
    [byCommand, byGuest].flatMap((upload) => [
      lineTo(port, slow).then((url) => upload(url, film)),
      lineTo(port, turnsSlow).then((url) => upload(url, clip)),
      lineTo(port, crawls).then((url) => upload(url, photo)),
    ]),
  );
});
