/** What a backup costs after ten files were replaced. A whole server runs in this process, with a remote in memory. */

import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { type Clock, systemClock } from "../../node/base/clock.ts";
import { openRemoteBackup } from "../../node/remote/backups/open-backup.ts";
import { parseRecoveryKey } from "../../node/remote/format/recovery-key.ts";
import { InProcessServer, root } from "../../test/server/in-process-server.ts";
import { CountingRemote } from "./counting-remote.ts";
import { contentOf, fileBytes, fill, nameOf } from "./files.ts";
import { Restic } from "./restic.ts";

export interface Cost {
  readonly sentBytes: number;
  readonly cpuMs: number;
}

const changedFiles = 10;
const resticRounds = 3;
const intervalMs = 15 * 60_000;
const roundsPerScan = 8;
/**
 * Delays that no other timer has, so that the benchmark can end these waits. `pollMs` must be short, because the upload
 * queue also waits until the monotonic clock has advanced that far.
 */
const [pollMs, scanEveryMs] = [1.001, 3_600_002];
const remoteTuning = { pollMs, maxRetryMs: pollMs, scanEveryMs, packQuietMs: 0, readerGraceMs: 0 };
const { signal } = new AbortController();

/** Returns the cost of each backup after a base, up to and including the next base. */
export async function measureChanges(files: number): Promise<readonly Cost[]> {
  await using resources = new AsyncDisposableStack();
  const server = await InProcessServer.create({ after: (cleanUp) => resources.defer(cleanUp) });
  const [store, clock] = [new CountingRemote(), new SkippingClock()];
  const network = { ...server.environment.network, remoteStore: async () => store };
  server.environment = { ...server.environment, network, clock, remoteTuning };
  await server.start();
  const access = {
    endpoints: [server.apiUrl],
    clientId: root.id,
    secret: root.secret,
    retry: { idleTimeoutMs: intervalMs },
  };
  const [client, { remotes }] = [new DepositoClient(access), new OperatorClient(access)];
  const credentials = { accessKeyId: "bench", secretAccessKey: "bench" };
  const remote = { name: "offsite", address: "http://127.0.0.1:1/backup", credentials, backup: true } as const;
  // The schedule is off, so that each backup's processor time can be measured.
  const { recoveryKey } = await remotes.add({ ...remote, backupEverySeconds: 0, scrubRequestsPerDay: 0 });
  const keys = [parseRecoveryKey(recoveryKey)];
  await fill(client, files);

  const backUp = async () => {
    for (let pending = changedFiles; pending > 0; pending = (await remotes.list())[0]?.pending.files ?? 0) {
      clock.endWaits(pollMs);
      await delay(Math.min(pending, 1000));
    }
    const [bytesBefore, cpuBefore] = [store.sentBytes, process.cpuUsage()];
    const { id = assert.fail("no id") } = await remotes.backUp(remote.name);
    const { user, system } = process.cpuUsage(cpuBefore);
    const cost = { sentBytes: store.sentBytes - bytesBefore, cpuMs: (user + system) / 1000 };
    const { cover } = await openRemoteBackup({ store, keys, id }, signal);
    assert.partialDeepStrictEqual(cover.summary, { isPoint: true, files, missingFiles: 0 });
    return { ...cost, isBase: cover.runs?.length === 1 };
  };
  assert.ok((await backUp()).isBase);
  const costs: Cost[] = [];
  for (;;) {
    clock.skippedMs += intervalMs;
    if (costs.length % roundsPerScan === 0) clock.endWaits(scanEveryMs);
    for await (const result of client.putMany(drawChanges(files), { checkExisting: false }))
      if ("error" in result) throw result.error;
    const { isBase, ...cost } = await backUp();
    if (costs.push(cost) % 256 === 0) process.stderr.write(`${costs.length} backups of ${files} files\n`);
    if (isBase) return costs;
  }
}

/** The growth of the repository, without the files' own bytes. */
export async function measureResticChanges(folder: string, files: number): Promise<readonly Cost[]> {
  using restic = await Restic.create(folder);
  for (let number = 0; number < files; number++) restic.write(nameOf(number), contentOf(number));
  await restic.run("backup", "files");
  const costs: Cost[] = [];
  while (costs.length < resticRounds) {
    for (const { name, source } of drawChanges(files)) restic.write(name, source);
    const before = restic.storedBytes();
    const { cpuMs } = await restic.run("backup", "files");
    costs.push({ sentBytes: restic.storedBytes() - before - changedFiles * fileBytes, cpuMs });
  }
  return costs;
}

function drawChanges(files: number) {
  const numbers = new Set<number>();
  while (numbers.size < changedFiles) numbers.add(randomInt(files));
  return [...numbers].map((number) => ({ name: nameOf(number), source: randomBytes(fileBytes) }));
}

/** The system's clock, except that the date can jump and the waits of the remote's jobs end on demand. */
class SkippingClock implements Clock {
  skippedMs = 0;
  readonly monotonicMs = systemClock.monotonicMs;
  readonly defer = systemClock.defer;
  readonly #waits = new Set<{ readonly delayMs: number; readonly task: () => void }>();

  wallMs(): number {
    return systemClock.wallMs() + this.skippedMs;
  }

  after(delayMs: number, task: () => void): () => void {
    if (delayMs !== pollMs && delayMs !== scanEveryMs) return systemClock.after(delayMs, task);
    const wait = { delayMs, task };
    this.#waits.add(wait);
    return () => void this.#waits.delete(wait);
  }

  endWaits(delayMs: number): void {
    for (const wait of [...this.#waits].filter((each) => each.delayMs === delayMs))
      if (this.#waits.delete(wait)) wait.task();
  }
}
