/** Copies a backup on MinIO to a mirror there, with a real server that is told to stay within 256 MiB. */

import assert from "node:assert/strict";
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { freePorts } from "../../test/support/free-ports.ts";
import { metricValue } from "../../test/support/metric-value.ts";
import { bundled } from "../../test/support/node-bundle.ts";
import { limitEnvironment } from "../systems/memory-limit.ts";
import { fetchWhenReady } from "../systems/system.ts";
import { measureUsage } from "../usage.ts";
import { fileBytes, fill, nameOf } from "./files.ts";
import { start } from "./start.ts";

/** The traffic is that with the mirror, and the memory the server's anonymous peak. */
export interface MirrorStep {
  readonly title: string;
  readonly requests: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly peakBytes: number;
}

const [clientId, backup, mirror] = ["bench", "backup", "mirror"];
const changedFiles = 10;
const rounds = 3;
const maxWaitMs = 3_600_000;
/** A round ends with deletions, which the status does not show. */
const quietMs = 3000;

export async function* measureMirror(workDir: string, files: number): AsyncGenerator<MirrorStep> {
  const [folder, secret, adminToken] = [mkdtempSync(join(workDir, "mirror-")), randomUUID(), randomUUID()];
  const [store, s3, api, peer] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const access = { endpoints: [`http://${api}`], clientId, secret, retry: { idleTimeoutMs: maxWaitMs } };
  const [client, operator] = [new DepositoClient(access), new OperatorClient(access)];
  const serve = async (env: NodeJS.ProcessEnv) => {
    const flags = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
    const root = { DEPOSITO_ROOT_USER: clientId, DEPOSITO_ROOT_PASSWORD: secret, DEPOSITO_ADMIN_TOKEN: adminToken };
    const server = start(folder, process.execPath, [bundled("main"), "server", "data", ...flags], { ...root, ...env });
    await fetchWhenReady(`http://${api}/readyz`, {}, maxWaitMs);
    return server;
  };
  {
    await using _unlimited = await serve({});
    await fill(client, files);
  }
  for (const bucket of [backup, mirror]) mkdirSync(join(folder, "minio", bucket), { recursive: true });
  await using _minio = start(folder, "minio", ["server", `--address=${store}`, "--certs-dir=certs", "minio"], {
    MINIO_ROOT_USER: clientId,
    MINIO_ROOT_PASSWORD: secret,
    MINIO_UPDATE: "off", // otherwise MinIO contacts its vendor to check for updates
    MINIO_BROWSER: "off",
    MINIO_CI_CD: "1", // otherwise MinIO refuses drives on the root file system
  });
  await fetchWhenReady(`http://${store}/minio/health/cluster`, {}, maxWaitMs);
  await using server = await serve(limitEnvironment("256MiB"));

  const place = (name: string) => ({
    name,
    address: `http://${store}/${name}`,
    credentials: { accessKeyId: clientId, secretAccessKey: secret },
  });
  const until = async (condition: () => Promise<boolean>) => {
    while (!(await condition())) await delay(1000);
  };
  const backUp = async () => {
    await until(async () => {
      const [remote] = await operator.remotes.list();
      return (remote?.stored.files ?? 0) >= files && remote?.pending.files === 0;
    });
    await operator.remotes.backUp(backup);
  };
  const traffic = () => trafficOf(`http://${api}/metrics`, adminToken);
  const untilMirrored = async () => {
    const newest = async (name: string) => (await operator.remotes.backups(name)).at(-1)?.id;
    await until(async () => (await newest(mirror)) === (await newest(backup)));
    await until(async () => (await traffic()).requests === (await delay(quietMs).then(traffic)).requests);
  };
  const measure = async (title: string, work: () => Promise<unknown>): Promise<MirrorStep> => {
    const [before, stopMeasuring] = [await traffic(), measureUsage([server.pid], "anonymous")];
    await work();
    const after = await traffic();
    const [requests, sentBytes, receivedBytes] = [
      after.requests - before.requests,
      after.sentBytes - before.sentBytes,
      after.receivedBytes - before.receivedBytes,
    ];
    return { title, requests, sentBytes, receivedBytes, peakBytes: stopMeasuring().peakBytes };
  };

  // The schedule is off, so that each round has exactly one point.
  await operator.remotes.add({ ...place(backup), backup: true, backupEverySeconds: 0, scrubRequestsPerDay: 0 });
  await backUp();
  yield await measure("the first copy", () => operator.mirrors.add(place(mirror)).then(untilMirrored));
  for (let round = 1; round <= rounds; round++)
    yield await measure(`round ${round} after ${changedFiles} changes`, async () => {
      for (let count = 0; count < changedFiles; count++)
        await client.put(nameOf(randomInt(files)), randomBytes(fileBytes));
      await backUp();
      await untilMirrored();
    });
  yield await measure("`remote verify` of the mirror", async () =>
    assert.partialDeepStrictEqual(await operator.remotes.verify(mirror), { files, damagedFiles: 0 }),
  );
}

async function trafficOf(url: string, adminToken: string) {
  const page = await fetchWhenReady(url, { headers: { authorization: `Bearer ${adminToken}` } });
  const bytes = (direction: string) =>
    metricValue(page, `deposito_remote_transferred_bytes_total{remote="${mirror}",direction="${direction}"}`) ?? 0;
  const requests = metricValue(page, `deposito_remote_requests_total{remote="${mirror}"}`) ?? 0;
  return { requests, sentBytes: bytes("sent"), receivedBytes: bytes("received") };
}
