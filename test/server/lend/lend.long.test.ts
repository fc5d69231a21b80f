import assert from "node:assert/strict";
import { readdirSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { inspectDisk } from "../../../node/server/disks/inspect-disk.ts";
import type { LendFlags } from "../../../node/server/flags.ts";
import { runLoan } from "../../../node/server/lend/lend.ts";
import { loanLines, readLoan } from "../../../node/server/lend/loan.ts";
import { openLoan, readLendSettings } from "../../../node/server/lend/open-loan.ts";
import type { OpenServer } from "../../../node/server/open-server.ts";
import { openSourceStore } from "../../../node/server/recovery/remote-restore.ts";
import type { RootKey } from "../../../node/server/settings/root-key.ts";
import { readServerSettings } from "../../../node/server/settings/server-settings.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { InProcessServer, root, rootVariables } from "../in-process-server.ts";

useCheapKeyDerivation();

function open(server: InProcessServer, typed: LendFlags): Promise<OpenServer> {
  const [address, consoleAddress, peerAddress] = Object.values(server.ports).map((port) => `127.0.0.1:${port}`);
  const flags = { address, consoleAddress, peerAddress, ...typed };
  return openLoan(readLendSettings(server.directory, flags, rootVariables()), flags);
}

/** Starts or restarts the lender, and returns the key in the line that it printed. */
async function lend(server: InProcessServer, flags: LendFlags): Promise<RootKey> {
  await server.run(
    () => open(server, flags),
    (opened, options) =>
      runLoan(opened, {
        ...options,
        print: (lines) => {
          server.printed.push(...lines);
          options.onReady();
        },
      }),
  );
  const line = /AWS_ACCESS_KEY_ID=(\S+) AWS_SECRET_ACCESS_KEY=(\S+) deposito remote add lent-\w+ (\S+)$/m;
  const [, id = "", secret = "", url] = line.exec(server.printed.join("\n")) ?? [];
  assert.equal(url, `${server.s3Url}/lent`);
  return { id, secret };
}

test("Lend: without a terminal, a start prints no key", async (t) => {
  const server = await InProcessServer.create(t);
  const printed: string[] = [];
  await server.run(
    () => open(server, { quota: "1GiB" }),
    (opened, options) =>
      runLoan(opened, {
        ...options,
        isInteractive: false,
        print: (lines) => {
          printed.push(...lines);
          options.onReady();
        },
      }),
  );
  assert.match(printed.join("\n"), /^.* lends up to .*\nTo see the key, run: .* --show$/);
});

async function borrower(t: TestContext, quota: string) {
  const server = await InProcessServer.create(t);
  const key = await lend(server, { quota });
  const send = async (method: string, url: string, options: Parameters<typeof server.s3>[2] = {}) => {
    const response = await server.s3(method, url, { key, ...options });
    return { status: response.status, text: await response.text() };
  };
  const put = async (url: string, sizeBytes: number, fill = "x") =>
    (await send("PUT", url, { body: fill.repeat(sizeBytes) })).status;
  return { server, key, send, put };
}

test("Lend: the borrower uses one bucket, and cannot publish, lock, keep versions or act as operator", async (t) => {
  const { server, key, send, put } = await borrower(t, "1MiB");

  assert.equal(await put("/lent/a", 3), 200);
  assert.equal((await send("GET", "/lent/a")).text, "xxx");
  assert.deepEqual(await server.buckets(key), ["lent"]);
  const body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  const hold = { "x-amz-object-lock-legal-hold": "ON" };
  assert.equal((await send("PUT", "/other")).status, 403);
  assert.equal((await send("PUT", "/lent?versioning", { body })).status, 403);
  assert.equal((await send("PUT", "/lent?acl", { headers: { "x-amz-acl": "public-read" } })).status, 403);
  assert.equal((await send("PUT", "/lent/a?acl", { headers: { "x-amz-acl": "public-read" } })).status, 400);
  assert.equal((await send("PUT", "/lent/b", { body: "b", headers: hold })).status, 400);
  await assert.rejects(server.client(key).addKey({ can: "write" }), /this key may not manage keys/);
  const authorization = `Basic ${btoa(`${key.id}:${key.secret}`)}`;
  const asOperator = await fetch(`${server.apiUrl}/v1/clients`, { headers: { authorization, connection: "close" } });
  assert.match(`${asOperator.status}`, /^40[13]$/);
  assert.equal((await send("GET", "/", { key: root })).status, 403, "the environment's root key is a server's");
});

test("Lend: the quota counts unfinished uploads, replaced objects take no space, and a start changes it", async (t) => {
  const { server, key, send, put } = await borrower(t, "1000");
  const [, uploadId] = /<UploadId>([^<]+)/.exec((await send("POST", "/lent/big?uploads")).text) ?? [];

  assert.equal(await put(`/lent/big?partNumber=1&uploadId=${uploadId}`, 600), 200);
  assert.equal(await put(`/lent/big?partNumber=2&uploadId=${uploadId}`, 600), 507);
  assert.equal(await put("/lent/a", 600), 507);
  for (const fill of "abc") assert.equal(await put("/lent/a", 250, fill), 200);

  assert.deepEqual(await lend(server, {}), key);
  assert.equal(await put("/lent/b", 600), 507);
  assert.deepEqual(await lend(server, { quota: "2KiB" }), key);
  assert.equal(await put("/lent/b", 600), 200);
  assert.deepEqual(loanLines(readLoan(server.directory), "text"), server.printed);
});

test("Lend: the borrower learns how full the quota is, without unfinished uploads, and no other server tells", async (t) => {
  const spaceAt = async (server: InProcessServer, { id, secret }: RootKey) => {
    const store = await openSourceStore({
      address: { url: server.s3Url, bucket: "lent", prefix: "", region: "us-east-1" },
      credentials: { accessKeyId: id, secretAccessKey: secret },
    });
    t.after(() => store.close());
    await Array.fromAsync(store.get("a", undefined, t.signal));
    return store.space;
  };
  const { server, key, send, put } = await borrower(t, "1000");
  await put("/lent/a", 600);
  const [, uploadId] = /<UploadId>([^<]+)/.exec((await send("POST", "/lent/big?uploads")).text) ?? [];
  assert.equal(await put(`/lent/big?partNumber=1&uploadId=${uploadId}`, 100), 200);

  assert.deepEqual(await spaceAt(server, key), { freeBytes: 400, totalBytes: 1000 });
  await lend(server, { quota: "1000TiB" });
  const { bsize, blocks } = statfsSync(server.directory);
  assert.ok(Number((await spaceAt(server, key))?.totalBytes) <= bsize * blocks, "the disk is smaller than the quota");

  const other = await InProcessServer.create(t);
  await other.start(rootVariables());
  await other.s3("PUT", "/lent", { key: root });
  await other.s3("PUT", "/lent/a", { key: root, body: "a" });
  assert.equal(await spaceAt(other, root), undefined);
});

test("Lend: a new key replaces the old one, and the data stays", async (t) => {
  const { server, send, put } = await borrower(t, "1MiB");
  await put("/lent/a", 3);

  const key = await lend(server, { newKey: true });

  assert.equal((await send("GET", "/lent/a")).status, 403);
  assert.equal((await send("GET", "/lent/a", { key })).text, "xxx");
});

test("Lend: server and lend refuse each other's directories", async (t) => {
  const [lender, server] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await (await open(lender, { quota: "1GiB" })).lock.release();
  await (await server.open(rootVariables())).lock.release();

  await assert.rejects(lender.open(rootVariables()), /is lent to a cluster: start it with deposito lend/);
  assert.equal((await inspectDisk(lender.directory, readServerSettings(["."], {}, {}))).type, "foreign");
  await assert.rejects(open(server, { quota: "1GiB" }), /holds a server's data/);
  assert.throws(() => readLoan(server.directory), /is not lent/);
});

test("Lend: a first start without a usable quota, or among other files, writes nothing", async (t) => {
  const server = await InProcessServer.create(t);

  await assert.rejects(open(server, {}), /say how much space to lend/);
  for (const quota of ["0", "none", "-1", ""]) await assert.rejects(open(server, { quota }), /write a size above 0/);
  writeFileSync(join(server.directory, "notes.txt"), "mine");
  await assert.rejects(open(server, { quota: "1GiB" }), /holds other files \(notes\.txt\)/);
  assert.deepEqual(readdirSync(server.directory), ["notes.txt"]);
});

test("Lend: the default ports are not a server's, and only S3 is offered to other machines", () => {
  const [lender, server] = [readLendSettings(".", {}, {}), readServerSettings(["."], {}, {})];

  assert.equal(new Set([lender, server].flatMap(({ s3, api }) => [s3.port, api.port])).size, 4);
  assert.deepEqual([lender.s3.host, lender.api.host], [undefined, "127.0.0.1"]);
});
