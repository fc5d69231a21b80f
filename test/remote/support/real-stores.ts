/** Starts real S3 stores on loopback ports, each with an empty bucket. They stop after the test. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { systemClock } from "../../../node/base/clock.ts";
import { defaultS3Tuning, S3Connection } from "../../../node/remote/s3/connection.ts";
import { S3Store } from "../../../node/remote/s3/s3-store.ts";
import type { RemoteStoreSettings } from "../../../node/remote/types.ts";
import { runLoan } from "../../../node/server/lend/lend.ts";
import { openLoan, readLendSettings } from "../../../node/server/lend/open-loan.ts";
import { InProcessServer } from "../../server/in-process-server.ts";
import { cancelCleanup, cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { freePorts } from "../../support/free-ports.ts";
import { until } from "../../support/until.ts";

const credentials = { accessKeyId: "lender", secretAccessKey: "a-secret-for-tests" };

export function settingsFor(url: string): RemoteStoreSettings {
  return {
    url,
    bucket: "replicas",
    prefix: "",
    region: "us-east-1",
    credentials,
    clock: systemClock,
    random: Math.random,
    proxyVariables: {},
  };
}

/** Runs the steps of `deposito lend`, and takes the address and the key from the line that it prints. */
export async function startLentStore(t: TestContext, quota = "1GiB"): Promise<RemoteStoreSettings> {
  const server = await InProcessServer.create(t);
  const [address, consoleAddress, peerAddress] = Object.values(server.ports).map((port) => `127.0.0.1:${port}`);
  const flags = { address, consoleAddress, peerAddress, quota };
  await server.run(
    () => openLoan(readLendSettings(server.directory, flags, {}), flags),
    (opened, options) =>
      runLoan(opened, {
        ...options,
        print: (lines) => {
          options.print(lines);
          options.onReady();
        },
      }),
  );
  const line = /AWS_ACCESS_KEY_ID=(\S+) AWS_SECRET_ACCESS_KEY=(\S+) deposito remote add \S+ (\S+)\/(\S+)$/m;
  const [, accessKeyId = "", secretAccessKey = "", url = "", bucket = ""] = line.exec(server.printed.join("\n")) ?? [];
  return { ...settingsFor(url), bucket, credentials: { accessKeyId, secretAccessKey } };
}

export async function startMinioStore(t: TestContext): Promise<RemoteStoreSettings> {
  const [port] = await freePorts(1);
  run(
    t,
    "minio",
    (folder) => ["server", `--address=127.0.0.1:${port}`, `--certs-dir=${folder}/certs`, `${folder}/data`],
    {
      MINIO_ROOT_USER: credentials.accessKeyId,
      MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
      MINIO_CI_CD: "1", // otherwise MinIO refuses a drive on the root file system
    },
  );
  return await withBucket(`http://127.0.0.1:${port}`);
}

export async function startSeaweedStore(t: TestContext): Promise<RemoteStoreSettings> {
  const ports = await freePorts(8);
  const portFlags = ["s3", "master", "volume", "filer"].flatMap((part, at) => [
    `-${part}.port=${ports[2 * at]}`,
    `-${part}.port.grpc=${ports[2 * at + 1]}`,
  ]);
  run(t, "weed", (folder) => {
    const keys = [{ accessKey: credentials.accessKeyId, secretKey: credentials.secretAccessKey }];
    const identities = [{ name: "tests", credentials: keys, actions: ["Admin", "Read", "Write", "List"] }];
    writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities }));
    const flags = {
      ip: "127.0.0.1",
      "ip.bind": "127.0.0.1",
      dir: folder,
      "master.telemetry": false,
      "master.volumeSizeLimitMB": 64,
      "volume.max": 32,
      "filer.localSocket": `${folder}/filer.sock`,
      "s3.localSocket": `${folder}/s3.sock`,
      "s3.config": `${folder}/s3.json`,
      "s3.port.iceberg": 0,
    };
    return ["server", "-s3", ...portFlags, ...Object.entries(flags).map(([name, value]) => `-${name}=${value}`)];
  });
  return await withBucket(`http://127.0.0.1:${ports[0]}`);
}

function run(t: TestContext, program: string, args: (folder: string) => string[], variables: NodeJS.ProcessEnv = {}) {
  const folder = mkdtempSync(join(tmpdir(), "deposito-store-"));
  const child = spawn(program, args(folder), { cwd: folder, stdio: "ignore", env: { ...process.env, ...variables } });
  const exited = once(child, "exit");
  const resource = {
    killAll: () => void child.kill("SIGKILL"),
    removeFolder: () => rmSync(folder, { recursive: true, force: true }),
  };
  cleanUpOnExit(resource);
  t.after(async () => {
    resource.killAll();
    await exited;
    resource.removeFolder();
    cancelCleanup(resource);
  });
}

export async function enableVersioning(settings: RemoteStoreSettings): Promise<void> {
  const connection = new S3Connection(settings, defaultS3Tuning);
  const body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  await connection.call({ method: "PUT", query: { versioning: "" }, body }, new AbortController().signal);
  connection.close();
}

/** Creates the bucket, and waits until the store accepts writes. */
async function withBucket(url: string): Promise<RemoteStoreSettings> {
  const settings = settingsFor(url);
  const { signal } = new AbortController();
  const [connection, store] = [new S3Connection(settings, defaultS3Tuning), new S3Store(settings)];
  await until(`${url} has a bucket`, async () => Boolean(await connection.call({ method: "PUT" }, signal, [409])));
  await until(`${url} accepts writes`, () => store.put("ready", Buffer.alloc(4096), signal));
  await store.delete(["ready"], signal);
  connection.close();
  await store.close();
  return settings;
}
