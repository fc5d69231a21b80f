import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { startupWarnings } from "../../node/config/config.ts";
import { readyLines } from "../../node/server/announce.ts";
import { choosePeerPort, updatedServerDirectory } from "../../node/server/choose-manifest.ts";
import { type ServerDirectory, serverLayout } from "../../node/server/directory/server-directory.ts";
import type { ServerFlags } from "../../node/server/flags.ts";
import { lastStartOf } from "../../node/server/last-start.ts";
import { serverConfig } from "../../node/server/server-config.ts";
import { readServerSettings } from "../../node/server/settings/server-settings.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { freePorts } from "../support/free-ports.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { InProcessServer, mapApiPort, root, rootVariables } from "./in-process-server.ts";

useCheapKeyDerivation();

const container = { ownHost: "172.17.0.2", wildcard: "::" };
const stored: ServerDirectory = {
  layout: serverLayout("/data"),
  manifest: { cluster: "c", nodeId: "n1", machine: "172.17.0.9", peerPort: 19_000, needsRootKey: false, disks: [] },
  secrets: { DEPOSITO_SECRET: "s".repeat(16), DEPOSITO_ADMIN_TOKEN: "t".repeat(16) },
};

function derive(flags: ServerFlags, network = container, before = stored) {
  const settings = readServerSettings(["/data"], flags, {});
  const directory = updatedServerDirectory(before, settings);
  return { ...serverConfig(settings, directory, network), settings, directory };
}

test("Server config: by default all interfaces are bound, and the machine's present address is advertised", () => {
  const server = derive({});
  const { self, config } = server;

  const at = (port: number) => ({ host: "172.17.0.2", port, listen: { host: "::" } });
  assert.deepEqual([self.s3, self.api, self.peer], [at(9000), at(9001), at(19_000)]);
  assert.deepEqual([self.machine, self.role, config.registration], ["172.17.0.9", "auto", "admin"]);
  assert.deepEqual(startupWarnings(config, self), []);
  assert.deepEqual(lastStartOf(server, container).s3, { host: "127.0.0.1", port: 9000 });
  assert.match(
    readyLines(server, { lacksTrash: false }).join("\n"),
    /S3 +http:\/\/localhost:9000 +http:\/\/172\.17\.0\.2:9000/,
  );
  assert.equal(derive({}, { ...container, wildcard: "0.0.0.0" }).self.s3.listen?.host, "0.0.0.0");
});

test("Server config: a loopback --address keeps the peer port on loopback, and --advertise is remembered", () => {
  assert.deepEqual(derive({ address: "127.0.0.1:9000" }).self.peer, {
    host: "127.0.0.1",
    port: 19_000,
    listen: { host: "127.0.0.1" },
  });

  const { directory } = derive({ advertise: "a.test", peerAddress: ":7000" });
  const { self } = derive({ consoleAddress: "127.0.0.1:9001" }, container, directory);

  assert.deepEqual(
    [self.peer.host, self.peer.port, self.s3.host, self.api.host],
    ["a.test", 7000, "a.test", "127.0.0.1"],
  );
});

test("Server config: two ports that are the same are refused by flag", () => {
  assert.throws(() => derive({ address: ":9001" }), /--address and --console-address both use port 9001/);
  assert.throws(() => derive({ consoleAddress: "0.0.0.0:19000" }), /give --peer-address another one/);
});

test("Server config: the default peer port avoids the console's port and one that is taken", async (t) => {
  // The search also binds the next port, which must not be another test's.
  const ports = await freePorts(4);
  const port = ports.find((each) => ports.includes(each + 1)) ?? assert.fail("no two ports are adjacent");
  const choose = (consolePort: number) =>
    choosePeerPort(
      readServerSettings(
        ["d"],
        { address: `127.0.0.1:${port - 10_000}`, consoleAddress: `127.0.0.1:${consolePort}` },
        {},
      ),
      container,
    );
  assert.equal(await choose(1), port);
  assert.ok((await choose(port)) > port);

  const occupant = createServer().listen(port, "127.0.0.1");
  t.after(() => occupant.close());
  await once(occupant, "listening");

  assert.ok((await choose(1)) > port);
});

test("Server behind a port mapping: login and share links work, also after all inner ports have changed", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const mapped = await mapApiPort(t, server);
  await server.client(root, mapped).put("site/a.html", Buffer.from("<script></script>"), { contentType: "text/html" });
  const home = temporaryFolder(t);
  const environment = { HOME: home, XDG_CONFIG_HOME: home, XDG_CACHE_HOME: home, XDG_STATE_HOME: home, LC_ALL: "C" };
  const login = await runDeposito(["login", mapped, "--client-id", root.id], {
    ...environment,
    DEPOSITO_CLIENT_SECRET: root.secret,
  });
  assert.equal(login.code, 0, login.stderr);

  await server.changePorts();
  await server.start();
  const { stdout, stderr } = await runDeposito(["share", "site/a.html"], environment);

  const link = stdout.trim();
  assert.ok(link.startsWith(`${mapped}/`), stdout + stderr);
  const response = await fetch(link);
  assert.equal(await response.text(), "<script></script>");
  assert.match(response.headers.get("content-security-policy") ?? "", /^sandbox (?!.*allow-same-origin)/);
  assert.equal(await server.statusOf(link.replace("a.html", "b.html")), 403);
  const write = await fetch(link, { method: "PUT", body: "x" });
  assert.deepEqual([write.status, /must be made to the S3 port/.test(await write.text())], [400, true]);
  assert.deepEqual(
    (await server.client(root, mapped).cluster()).nodes.map(({ url }) => url),
    [server.apiUrl],
  );
});

test("Server: MinIO's variables set the links' URL, the region, CORS, the metrics and the console", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({
    ...rootVariables(),
    DEPOSITO_BUCKETS: "files",
    MINIO_SERVER_URL: "https://s3.test/",
    MINIO_REGION_NAME: "eu-west-1",
    MINIO_API_CORS_ALLOW_ORIGIN: "https://app.test, https://*.preview.test",
    MINIO_PROMETHEUS_AUTH_TYPE: "public",
    MINIO_BROWSER: "off",
  });
  await server.s3("PUT", "/files/a", { body: "bytes" });
  const allowed = async (origin: string) => {
    const preflight = await fetch(`${server.s3Url}/files/a`, {
      method: "OPTIONS",
      headers: { origin, "access-control-request-method": "GET" },
    });
    const responses = [preflight, await server.s3("HEAD", "/files/a", { headers: { origin } })];
    return responses.map(({ headers }) => headers.get("access-control-allow-origin"));
  };

  assert.match(await server.client().share("files/a", { seconds: 60 }), /^https:\/\/s3\.test\/all-files\//);
  assert.match(await (await server.s3("GET", "/files?location=")).text(), />eu-west-1<\/LocationConstraint>/);
  assert.equal((await server.s3("HEAD", "/files")).headers.get("x-amz-bucket-region"), "eu-west-1");
  for (const origin of ["https://app.test", "https://a.preview.test"])
    assert.deepEqual(await allowed(origin), [origin, origin]);
  assert.deepEqual(await allowed("https://other.test"), [null, null]);
  assert.equal(await server.statusOf(`${server.apiUrl}/metrics`), 200);
  assert.equal(await server.statusOf(`${server.s3Url}/minio/v2/metrics/cluster`), 200);
  assert.equal(await server.statusOf(`${server.s3Url}/files/a`), 403);
  assert.equal(await server.statusOf(`${server.apiUrl}/console`), 404);
  assert.doesNotMatch(server.printed.join("\n"), /console/i);
});
