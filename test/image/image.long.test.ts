import assert from "node:assert/strict";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { composeFile } from "../../cli/setup/machine-files.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { send } from "./support/application.ts";
import { startContainer } from "./support/container.ts";
import { buildImage, type Image, whyNoImage } from "./support/image.ts";

const skip = whyNoImage();
let built: Promise<Image> | undefined;
const theImage = () => (built ??= buildImage());

const environment = { DEPOSITO_ROOT_USER: "root-user", DEPOSITO_ROOT_PASSWORD: "a-long-password" };
const application = { key: ["root-user", "a-long-password"], bucket: "letters" } as const;

test("Image: by default it serves /data without root, stops on SIGTERM, and a new container has the data", {
  skip,
}, async (t) => {
  const image = await theImage();
  const first = await startContainer(t, image, { environment: { ...environment, DEPOSITO_BUCKETS: "letters" } });
  await first.healthy();
  assert.match((await first.exec("cat", "/proc/1/status")).output, /^Uid:\t1000\t1000\t/m);
  const variables = await first.exec("setpriv", "--reuid=1000", "cat", "/proc/1/environ");
  assert.match(variables.output, /\bMALLOC_ARENA_MAX=1\0/);
  for (const port of image.ports)
    assert.equal((await first.exec("bash", "-c", `: >/dev/tcp/minio/${port}`)).code, 0, `port ${port} is open`);
  assert.equal((await first.exec("curl", "--fail", "http://minio:9001/readyz")).code, 0);
  await send(first, application, { method: "PUT", path: "one.txt", body: "a letter" });
  assert.equal((await first.stop()).code, 0, first.output());
  assert.deepEqual(
    first.volumes.map(({ source, target }) => [target, readdirSync(source)]),
    [["/data", [".deposito"]]],
  );

  const second = await startContainer(t, image, { environment }, { volumes: first.volumes });
  await second.healthy();
  assert.equal(await send(second, application, { path: "one.txt" }), "a letter");
});

test("Image: the health check fails while no server runs, and `mc ready local` waits for one", {
  skip,
}, async (t) => {
  const image = await theImage();
  const container = await startContainer(t, image, { entrypoint: ["sleep", "600"], environment });

  const health = await container.exec(...image.healthcheck);
  assert.equal(health.code, 1);
  assert.match(health.output, /found no running server/);
  // The server starts after the first failed attempt.
  const startServer = 'read -r line; echo "$line"; minio server /data >/dev/null 2>&1 & cat';
  const script = `mc ready local --insecure 2>&1 | { ${startServer}; }`;
  assert.match(
    (await container.exec("sh", "-c", script)).output,
    /found no running server[^]*\nThe cluster 'local' is ready/,
  );
});

test("Image: the health check finds a server with TLS, whose directory and ports come from variables", {
  skip: skip || lacksOpenssl,
}, async (t) => {
  const image = await theImage();
  const folder = mkdtempSync(join(image.scratch, "certs-"));
  const { certificate, key } = new TestAuthority(folder).issue({ names: "DNS:s3.example.org" });
  const source = join(folder, "certs");
  mkdirSync(source);
  cpSync(certificate, join(source, "public.crt"));
  cpSync(key, join(source, "private.key"));
  chmodSync(join(source, "private.key"), 0o644);
  const variables = { MINIO_VOLUMES: "/export", MINIO_ADDRESS: ":7000", MINIO_CONSOLE_ADDRESS: ":7001" };
  const service = { command: ["server", "--certs-dir", "/certs"], environment: variables, volume: "/export" };

  const container = await startContainer(t, image, service, { mounts: [{ source, target: "/certs" }] });

  assert.match(await container.healthy(), /^ready: https:\S+:7001, S3 at https:\S+:7000\n$/);
});

test("Image: the health check finds a server with several disks, and SIGTERM stops them all", { skip }, async (t) => {
  const entrypoint = ["sh", "-c", "mkdir /data/disk1 /data/disk2 && minio server /data/disk{1...2}"];
  const container = await startContainer(t, await theImage(), { entrypoint, environment });

  assert.match(await container.healthy(), /^ready: http:\S+:9001, S3 at http:\S+:9000\n$/);
  assert.equal((await container.stop()).code, 0, container.output());
});

test("Image: a node started as in the compose file of `deposito init` becomes healthy", { skip }, async (t) => {
  const image = await theImage();
  const line = /^ {4}command: (.*)$/m.exec(composeFile("1.0.0"))?.[1] ?? "";
  const command = JSON.parse(line.replace(/\$\{.*\}/, "n1")) as string[];
  const at = (port: number) => ({ host: "minio", port });
  const nodes = [{ id: "n1", dataDir: "/data", api: at(4001), peer: at(4101), s3: at(4201) }];
  const source = join(mkdtempSync(join(image.scratch, "config-")), "cluster.json");
  writeFileSync(source, JSON.stringify({ cluster: "one", defaultReplicas: 1, nodes }));
  const secrets = { DEPOSITO_SECRET: "s".repeat(32), DEPOSITO_ADMIN_TOKEN: "t".repeat(32) };
  const mounts = [{ source, target: "/etc/deposito/cluster.json" }];

  const container = await startContainer(t, image, { command, environment: secrets, volume: "/data" }, { mounts });

  assert.match(await container.healthy(), /^ready: http:\S+:4001, S3 at http:\S+:4201\n$/);
  assert.equal((await container.stop()).code, 0, container.output());
});
