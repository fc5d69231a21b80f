/** Times `remote verify` on a long history in a folder, with a real server that is told to stay within 256 MiB. */

import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { markFolder } from "../../node/storage/system/folder-marker.ts";
import { freePorts } from "../../test/support/free-ports.ts";
import { bundled } from "../../test/support/node-bundle.ts";
import { limitEnvironment } from "../systems/memory-limit.ts";
import { fetchWhenReady } from "../systems/system.ts";
import { measureUsage } from "../usage.ts";
import { fileBytes, fill, nameOf } from "./files.ts";
import { start } from "./start.ts";

export interface CheckCost {
  readonly historyFiles: number;
  readonly wallMs: number;
  /** Of the server's anonymous memory. */
  readonly peakBytes: number;
}

const [clientId, remote] = ["bench", "offsite"];
const maxWaitMs = 3_600_000;

/** Between two points, one file in 200 is replaced. They are spread over all packs. */
export async function measureHistoryCheck(workDir: string, files: number, points: number): Promise<CheckCost> {
  const folder = mkdtempSync(join(workDir, "check-"));
  const address = join(folder, "backup");
  mkdirSync(address);
  const secret = randomUUID();
  const [s3, api, peer] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const access = { endpoints: [`http://${api}`], clientId, secret, retry: { idleTimeoutMs: maxWaitMs } };
  const [client, operator] = [new DepositoClient(access), new OperatorClient({ ...access, confirm: () => true })];
  const serve = (env: NodeJS.ProcessEnv) =>
    start(
      folder,
      process.execPath,
      [bundled("main"), "server", "data", `--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`],
      { DEPOSITO_ROOT_USER: clientId, DEPOSITO_ROOT_PASSWORD: secret, ...env },
    );
  const untilReady = () => fetchWhenReady(`http://${api}/readyz`, {}, maxWaitMs);
  const step = Math.max(200, points);
  let replaced = 0;
  {
    await using _server = serve({});
    await untilReady();
    await fill(client, files);
    const { key: credentials } = await markFolder(address);
    // More than the points, because the leader makes some backups of its own.
    await operator.remotes.add({ name: remote, address, credentials, backup: true, keepBackups: 100 });
    for (let point = 0; point < points; point++) {
      const changes = [];
      for (let number = point; point > 0 && number < files; number += step)
        changes.push({ name: nameOf(number), source: randomBytes(fileBytes) });
      for await (const result of client.putMany(changes, { checkExisting: false }))
        if ("error" in result) throw result.error;
      replaced += changes.length;
      await operator.remotes.completeBackup(remote);
      process.stderr.write(`point ${point + 1} of ${points}\n`);
    }
  }
  await using server = serve(limitEnvironment("256MiB"));
  await untilReady();
  const stopMeasuring = measureUsage([server.pid], "anonymous");
  const startMs = performance.now();
  const { historyFiles, damagedFiles, damagedBackups } = await operator.remotes.verify(remote);
  const wallMs = performance.now() - startMs;
  assert.deepEqual([damagedFiles, damagedBackups], [0, 0]);
  assert.ok(historyFiles >= replaced, `${historyFiles} of ${replaced} replaced files were checked`);
  return { historyFiles, wallMs, peakBytes: stopMeasuring().peakBytes };
}
