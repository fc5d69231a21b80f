import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { parseEnv } from "node:util";
import type { ClusterStatusJson } from "../../client/wire.ts";
import { readServerDirectory } from "../../node/server/directory/server-directory.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { until } from "../support/until.ts";
import { InProcessServer, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const second = { id: "admin", secret: "second password" };

test("Server: the first request that S3 accepts finds the root key and all buckets", async (t) => {
  const server = await InProcessServer.create(t);
  mkdirSync(join(server.directory, "loki-data", "chunks"), { recursive: true });
  let first: Response | undefined;

  await Promise.all([
    server.start({ ...rootVariables(), MINIO_DEFAULT_BUCKETS: "photos, site:download;logs" }),
    until("S3 responds", async () => Boolean((first = await server.s3("GET", "/")))),
  ]);

  assert.deepEqual((await first?.text())?.match(/(?<=<Name>)[^<]+/g), ["logs", "loki-data", "photos", "site"]);
  for (const bucket of ["site", "photos"]) await server.s3("PUT", `/${bucket}/a`, { body: "bytes" });
  assert.equal(await server.statusOf(`${server.s3Url}/site/a`), 200);
  assert.equal(await server.statusOf(`${server.s3Url}/site`), 200);
  assert.equal(await server.statusOf(`${server.s3Url}/photos/a`), 403);
  assert.equal((await fetch(`${server.s3Url}/site/b`, { method: "PUT", body: "x" })).status, 403);
  assert.equal((await fetch(`${server.apiUrl}/v1/clients`, { method: "POST" })).status, 401);
  assert.equal(await server.statusOf(`${server.apiUrl}/metrics`), 401);
  assert.deepEqual(readdirSync(server.directory), [".deposito"]);
  assert.equal(statSync(join(server.directory, ".deposito")).mode & 0o077, 0);
  assert.ok(server.printed.join().includes(`aws --endpoint-url ${server.s3Url} s3 ls`));
  assert.ok(![...server.printed, ...server.logged].join().includes(root.secret));
});

test("Server: after a restart with a new password the old one never works, and the files stay", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "files" });
  await server.s3("PUT", "/files/a", { body: "bytes" });
  await server.stop();
  let first: Response | undefined;

  await Promise.all([
    server.start(rootVariables(second)),
    until("S3 responds", async () => Boolean((first = await server.s3("GET", "/")))),
  ]);

  assert.equal(first?.status, 403);
  assert.equal(await (await server.s3("GET", "/files/a", { key: second })).text(), "bytes");
  await server.start({});
  assert.equal(server.printedKey, undefined);
  assert.deepEqual(await server.buckets(second), ["files"]);
});

test("Server: without a terminal, a generated key goes into a private file, and not into the output", async (t) => {
  const server = await InProcessServer.create(t);
  server.isInteractive = false;
  await server.start({ DEPOSITO_BUCKETS: "files" });

  const [, path = ""] = /saved in (\S+\.env)/.exec(server.printed.join("\n")) ?? [];
  const { DEPOSITO_ROOT_USER: id = "", DEPOSITO_ROOT_PASSWORD: secret = "" } = parseEnv(readFileSync(path, "utf8"));
  assert.deepEqual(await server.buckets({ id, secret }), ["files"]);
  assert.equal(statSync(path).mode & 0o777, 0o600);
  assert.ok(![...server.printed, ...server.log].join().includes(secret));
});

test("Server: a generated key is shown once, also with --quiet, and is stored nowhere in clear", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ DEPOSITO_BUCKETS: "files" }, { quiet: true });
  const key = server.printedKey ?? assert.fail("no key was printed");

  await server.start({});

  assert.equal(server.printedKey, undefined);
  assert.deepEqual(await server.buckets(key), ["files"]);
  await server.stop();
  for (const entry of readdirSync(server.directory, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) assert.ok(!readFileSync(join(entry.parentPath, entry.name)).includes(key.secret), entry.name);
});

test("Server: a first start that ends before it shows its key does not lock the owner out", async (t) => {
  const server = await InProcessServer.create(t);
  const occupant = createServer().listen(server.ports.s3, "127.0.0.1");
  t.after(() => occupant.close());
  await once(occupant, "listening");
  await assert.rejects(server.start({ DEPOSITO_BUCKETS: "files" }), { code: "port-in-use", message: /--address/ });
  assert.deepEqual(server.printed, []);
  await assert.rejects(fetch(`${server.apiUrl}/livez`), "the API port was left open");

  await server.changePorts();
  await server.start({});

  assert.deepEqual(await server.buckets(server.printedKey ?? assert.fail("no key was printed")), ["files"]);
});

test("Server: a restart recreates a listed bucket, but neither a folder's bucket nor a removed publication", async (t) => {
  const server = await InProcessServer.create(t);
  const environment = { ...rootVariables(), DEPOSITO_BUCKETS: "listed,site:download" };
  const makeFolder = (name: string) => mkdirSync(join(server.directory, name), { recursive: true });
  for (const name of ["once", "always"]) makeFolder(name);
  await server.start(environment);
  for (const bucket of ["site", "always"]) await server.s3("PUT", `/${bucket}/a`, { body: "bytes" });
  for (const url of ["/listed", "/once", "/site?policy="]) assert.equal((await server.s3("DELETE", url)).status, 204);

  makeFolder("always");
  await server.start(environment);

  assert.deepEqual(await server.buckets(), ["always", "listed", "site"]);
  assert.equal(await (await server.s3("GET", "/always/a")).text(), "bytes");
  assert.equal(await server.statusOf(`${server.s3Url}/site/a`), 403);
  assert.match(server.logged.join("\n"), /the bucket stays private/);
});

test("Server: an empty public bucket that is made private still exists, and a restart does not publish it", async (t) => {
  const server = await InProcessServer.create(t);
  const environment = { ...rootVariables(), DEPOSITO_BUCKETS: "site:download" };
  await server.start(environment);

  assert.equal((await server.s3("DELETE", "/site?policy=")).status, 204);

  assert.deepEqual(await server.buckets(), ["site"]);
  await server.start(environment);
  assert.equal(await server.statusOf(`${server.s3Url}/site`), 403);
});

test("Server: a bucket whose public name another client has is created private, and the others are served", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const adminToken = readServerDirectory(server.directory).secrets["DEPOSITO_ADMIN_TOKEN"];
  const registered = await fetch(`${server.apiUrl}/v1/clients`, {
    method: "POST",
    headers: { authorization: `Bearer ${adminToken}` },
  });
  const { clientId: id, secret } = (await registered.json()) as { clientId: string; secret: string };
  await server.client({ id, secret }).account();
  const headers = { "x-amz-acl": "public-read", "x-amz-object-ownership": "ObjectWriter" };
  const published = await server.s3("PUT", "/site", { key: { id, secret }, headers });
  assert.equal(published.status, 200);

  await server.start({ ...rootVariables(), DEPOSITO_BUCKETS: "site:download,zoo" });

  assert.deepEqual(await server.buckets(), ["site", "zoo"]);
  assert.match(server.logged.join("\n"), /could not be published/);
});

test("Server: a second server on the directory is refused before it rewrites anything", async (t) => {
  const [server, other] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  await server.start();
  const before = readServerDirectory(server.directory);
  other.directory = server.directory;

  await assert.rejects(other.start(rootVariables(second), { advertise: "other.test" }), {
    code: "data-directory-in-use",
  });

  assert.deepEqual(readServerDirectory(server.directory), before);
  assert.deepEqual(await server.buckets(), []);
});

test("Server: a secret from the environment is not stored, is needed at each start, and can be rotated", async (t) => {
  const server = await InProcessServer.create(t);
  const [old, next] = ["the first cluster secret", "the second cluster secret"];
  await server.start({ DEPOSITO_SECRET: old });
  const key = server.printedKey ?? assert.fail("no key was printed");
  assert.deepEqual(Object.keys(readServerDirectory(server.directory).secrets), ["DEPOSITO_ADMIN_TOKEN"]);
  await assert.rejects(server.start({}), /DEPOSITO_SECRET is neither in the environment nor in/);

  await server.start({ DEPOSITO_SECRET: next, DEPOSITO_OTHER_SECRET: old });
  await until("the secrets are sealed again", () => server.logged.some((line) => line.includes("is sealed under")));
  await server.start({ DEPOSITO_SECRET: next, DEPOSITO_OTHER_SECRET: "" });

  assert.deepEqual(await server.buckets(key), []);
});

test("Server: the loss of server.json costs neither the secrets nor the root key", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({});
  const key = server.printedKey ?? assert.fail("no key was printed");
  await server.stop();
  rmSync(readServerDirectory(server.directory).layout.manifest);

  await server.start({});

  assert.deepEqual(await server.buckets(key), []);
});

test("Server: --config gives ordinary settings, and one that is invalid is refused before anything is written", async (t) => {
  const server = await InProcessServer.create(t);
  const config = join(server.directory, "settings.json");
  writeFileSync(config, '{ "defaultReplica": 3 }');
  await assert.rejects(server.start(rootVariables(), { config }), /settings\.json: defaultReplica: unknown key/);
  assert.deepEqual(readdirSync(server.directory), ["settings.json"]);

  writeFileSync(config, '\ufeff{ "auditLog": "../audit.log", // beside the directory\r\n "s3": { "region": "here" } }');
  await server.start({ ...rootVariables(), MINIO_DOMAIN: "s3.test" }, { config, zone: "cellar" });
  await server.s3("PUT", "/files");

  assert.match(await (await server.s3("GET", "/files?location=")).text(), />here</);
  assert.equal((await server.client().cluster()).nodes[0]?.zone, "cellar");
  await until("the audit log has the request", () =>
    readFileSync(join(server.directory, "../audit.log"), "utf8").includes("files"),
  );
});

test("Server: starts with repeated settings, and logs and reports those of each file", async (t) => {
  const server = await InProcessServer.create(t);
  const { layout, secrets } = (await server.prepare({}, rootVariables())).directory;
  const [config, variables] = [join(server.folder, "settings.json"), join(server.folder, "minio")];
  writeFileSync(config, '{ "metrics": "admin",\n"metrics": "open" }');
  writeFileSync(variables, "MINIO_REGION=a\n\nMINIO_REGION=b");
  const stored = Object.entries(secrets).map(([name, value]) => `${name}=${value}`);
  writeFileSync(layout.secrets, ["DEPOSITO_SECRET=hidden", ...stored.sort().reverse()].join("\n"));

  await server.start({ ...rootVariables(), MINIO_CONFIG_ENV_FILE: variables }, { config });

  assert.equal(await server.statusOf(`${server.apiUrl}/metrics`), 200);
  assert.equal(server.logged.filter((line) => line.includes("and again on line")).length, 3);
  const headers = { authorization: `Bearer ${secrets["DEPOSITO_ADMIN_TOKEN"]}` };
  let settings: unknown;
  await server.until("the problem is listed", async () => {
    const { problems } = (await (await fetch(`${server.apiUrl}/v1/cluster`, { headers })).json()) as ClusterStatusJson;
    settings = problems?.find(({ code }) => code === "setting-repeated")?.values["settings"];
    return settings !== undefined;
  });
  assert.deepEqual(settings, [
    `MINIO_REGION (${variables}:1,3)`,
    `metrics (${config}:1,2)`,
    `DEPOSITO_SECRET (${layout.secrets}:1,2)`,
  ]);
});
