/** Backs up a large store to MinIO and restores it, with real processes that are told to stay within 256 MiB. */

import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { freePorts } from "../../test/support/free-ports.ts";
import { bundled } from "../../test/support/node-bundle.ts";
import { limitEnvironment } from "../systems/memory-limit.ts";
import { fetchWhenReady } from "../systems/system.ts";
import { measureUsage } from "../usage.ts";
import { contentOf, fill, nameOf } from "./files.ts";
import { Restic } from "./restic.ts";
import { runMeasured } from "./run-measured.ts";
import { start } from "./start.ts";

/** What a later run in the same folder needs. */
interface State {
  readonly ports: readonly number[];
  readonly secret: string;
  readonly files?: number;
  readonly recoveryKey?: string;
}

const [clientId, remote] = ["bench", "offsite"];
const limit = limitEnvironment("256MiB");
const checkedFiles = 1000;
const maxWaitMs = 3_600_000;

/** Yields each step's title and its peak of anonymous memory. It skips the fill and the upload if `folder` has them. */
export async function* measureMemory(folder: string, files: number): AsyncGenerator<readonly [string, number]> {
  const statePath = join(folder, "state.json");
  let state: State = existsSync(statePath)
    ? JSON.parse(readFileSync(statePath, "utf8"))
    : { ports: await freePorts(4), secret: randomUUID() };
  const save = (change: Partial<State>) => writeFileSync(statePath, JSON.stringify((state = { ...state, ...change })));
  const { secret } = state;
  const [store, s3, api, peer] = state.ports.map((port) => `127.0.0.1:${port}`);
  const address = `http://${store}/backup`;
  const access = { endpoints: [`http://${api}`], clientId, secret, retry: { idleTimeoutMs: maxWaitMs } };
  const [client, operator] = [new DepositoClient(access), new OperatorClient(access)];
  const root = { DEPOSITO_ROOT_USER: clientId, DEPOSITO_ROOT_PASSWORD: secret };

  async function serving(directory: string, env: NodeJS.ProcessEnv, work: () => Promise<unknown>): Promise<number> {
    const flags = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
    await using server = start(folder, process.execPath, [bundled("main"), "server", directory, ...flags], {
      ...root,
      ...env,
    });
    const stopMeasuring = measureUsage([server.pid], "anonymous");
    await fetchWhenReady(`http://${api}/readyz`, {}, maxWaitMs);
    await work();
    return stopMeasuring().peakBytes;
  }

  save({});
  if (state.files === undefined) {
    await serving("original", {}, () => fill(client, files));
    save({ files });
  }
  assert.equal(state.files, files, `${folder} was filled with another number of files`);
  mkdirSync(join(folder, "minio", "backup"), { recursive: true });
  await using _minio = start(folder, "minio", ["server", `--address=${store}`, "--certs-dir=certs", "minio"], {
    MINIO_ROOT_USER: clientId,
    MINIO_ROOT_PASSWORD: secret,
    MINIO_UPDATE: "off", // otherwise MinIO contacts its vendor to check for updates
    MINIO_BROWSER: "off",
    MINIO_CI_CD: "1", // otherwise MinIO refuses drives on the root file system
  });
  await fetchWhenReady(`http://${store}/minio/health/cluster`, {}, maxWaitMs);

  const title = state.recoveryKey === undefined ? "the first backup, with all uploads" : "a new base after a restart";
  const backUp = async () => {
    if (state.recoveryKey === undefined) {
      const credentials = { accessKeyId: clientId, secretAccessKey: secret };
      save({
        recoveryKey: (await operator.remotes.add({ name: remote, address, credentials, backup: true })).recoveryKey,
      });
    }
    // Polls as an operator, because uploads slow down while the leader serves clients.
    while (((await operator.remotes.list())[0]?.stored.files ?? 0) < files) await delay(5000);
    await operator.remotes.backUp(remote);
  };
  yield [title, await serving("original", limit, backUp)];

  rmSync(join(folder, "restored"), { recursive: true, force: true });
  const keys = { AWS_ACCESS_KEY_ID: clientId, AWS_SECRET_ACCESS_KEY: secret, DEPOSITO_RECOVERY_KEY: state.recoveryKey };
  // A rehearsal leaves the remote to the original, for the next run.
  const args = [bundled("main"), "restore", "restored", `--from-remote=${address}`, "--read-only"];
  const restore = await runMeasured(process.execPath, args, { cwd: folder, env: { ...root, ...limit, ...keys } });
  yield ["`deposito restore`", restore.peakBytes];
  yield [
    "the restored server, while it is checked",
    await serving("restored", limit, () => check(client, operator, files)),
  ];
}

export async function* measureResticMemory(folder: string, files: number): AsyncGenerator<readonly [string, number]> {
  using restic = await Restic.create(folder);
  for (let number = 0; number < files; number++) restic.write(nameOf(number), contentOf(number));
  yield ["`restic backup`", (await restic.run("backup", "files")).peakBytes];
  yield ["`restic restore`", (await restic.run("restore", "latest", "--target=restored")).peakBytes];
}

async function check(client: DepositoClient, operator: OperatorClient, files: number): Promise<void> {
  assert.equal((await operator.remotes.list())[0]?.stored.files, files);
  for (let count = 0; count < checkedFiles; count++) {
    const number = randomInt(files);
    assert.ok(contentOf(number).equals(await (await client.get(nameOf(number))).bytes()), nameOf(number));
  }
}
