/** The measurements of `bench/starts.ts`. Each takes a stopped server, yields titled figures, and stops it again. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { serverLayout } from "../../node/server/directory/server-directory.ts";
import { encodeCheckedJson } from "../../node/storage/disk/checked-json-file.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { anonymousMemoryBytes } from "../../test/support/process-stats.ts";
import { builtCommand } from "../systems/build.ts";
import { limitEnvironment } from "../systems/memory-limit.ts";
import { isInstalled } from "../systems/processes.ts";
import { measureIdleUsage, measureUsage } from "../usage.ts";
import type { Server } from "./server.ts";

type Figures = AsyncGenerator<readonly [title: string, value: string], void>;
export interface Plan {
  readonly files: number;
  readonly idleMinutes: number;
}

export const writers = 4;
const filesPerFolder = 1000;
const filesPerRound = 1_000_000;
const filesBeforeKill = 20_000;
const limited = limitEnvironment("256MiB");

const mebibytes = (bytes: number) => `${Math.round(bytes / 2 ** 20).toLocaleString("en-US")} MiB`;
const seconds = (value: number) => `${value.toFixed(1)} s`;
const secondsSince = (startMs: number) => seconds((performance.now() - startMs) / 1000);

/** Fills an empty directory, a million files at a time. It leaves a filled one as it is. */
export async function* fill(server: Server, { files }: Plan): Figures {
  server.spawn();
  await server.untilReady();
  const { files: found } = await server.status();
  assert.ok(found === 0 || found >= files, `the fill of ${server.directory} was interrupted: delete that directory`);
  for (let done = found; done < files; done += filesPerRound) {
    const stopMeasuring = measureUsage([server.pid], "anonymous");
    await deposit(server, "files", Math.min(filesPerRound, files - done));
    const { cpuMs, peakBytes } = stopMeasuring();
    yield ["the last million of the fill: processor time, memory", `${seconds(cpuMs / 1000)}, ${mebibytes(peakBytes)}`];
  }
  await server.stop("SIGTERM");
  await settle(server);
}

/** Lets the server finish what a fill or an earlier run has left, above all the catalog's spare. */
async function settle(server: Server): Promise<void> {
  setScrub(server, { replicas: false, catalog: false });
  server.spawn();
  await server.untilIdle();
  await server.stop("SIGTERM");
}

/** Each writer gets a folder of its own in `top`, with a subfolder for each 1,000 files of 100 bytes. */
async function deposit({ client }: Server, top: string, count: number): Promise<void> {
  function* smallFiles(folder: string) {
    for (let at = 0; at < count / writers; at++)
      yield { name: `${folder}/${Math.floor(at / filesPerFolder)}/${at}`, source: randomBytes(100) };
  }
  const write = async () => {
    for await (const result of client.putMany(smallFiles(`${top}/${randomUUID().slice(0, 8)}`), {
      checkExisting: false,
    }))
      if ("error" in result) throw result.error;
  };
  await Promise.all(Array.from({ length: writers }, write));
}

/** Starts the server with a cold cache, and waits for its background work. Returns the cost of both. */
async function runUntilIdle(server: Server, variables: NodeJS.ProcessEnv) {
  server.evictFromCache();
  const startMs = performance.now();
  server.spawn(variables);
  const stopMeasuring = measureUsage([server.pid], "anonymous");
  await server.untilReady();
  const ready = `${secondsSince(startMs)}, ${seconds(server.cpuSeconds)}`;
  await server.untilIdle();
  const work = [seconds(server.cpuSeconds), mebibytes(server.diskReadBytes), mebibytes(stopMeasuring().peakBytes)];
  return { ready, work: work.join(", ") };
}

/** Sets the scrub's saved position to the start of a round, or to its end, where no replica is left to read. */
function setScrub(server: Server, due: { readonly replicas: boolean; readonly catalog: boolean }): void {
  const roundStartedAt = Date.now();
  const progress = {
    roundStartedAt,
    cursor: due.replicas ? undefined : "ffffffff-ffff-4fff-bfff-ffffffffffff",
    catalogCheckedInRound: due.catalog ? undefined : roundStartedAt,
  };
  writeFileSync(layoutOf(serverLayout(server.directory).data).scrub, encodeCheckedJson(progress));
}

async function* start(server: Server, plan: Plan): Figures {
  yield ["disk", mebibytes(server.directoryBytes)];
  setScrub(server, { replicas: false, catalog: false });
  const { ready, work } = await runUntilIdle(server, limited);
  yield ["ready after a clean stop: time, processor time", ready];
  yield ["a start until idle: processor time, read, memory", work];
  const stopMeasuring = measureIdleUsage([server.pid]);
  await delay(plan.idleMinutes * 60_000);
  const minuteSeconds = stopMeasuring().cpuMs / 1000 / plan.idleMinutes;
  yield [
    "an idle minute: processor time, memory",
    `${minuteSeconds.toFixed(2)} s, ${mebibytes(anonymousMemoryBytes(server.pid))}`,
  ];
  yield* requests(server, plan);
  const stopMs = performance.now();
  await server.stop("SIGTERM");
  yield ["a clean stop: time", secondsSince(stopMs)];
}

/** One client sends each kind of request for random names. The first half of each kind warms the code up. */
async function* requests(server: Server, { files }: Plan): Figures {
  const { client } = server;
  const { prefixes: folders } = await client.page({ prefix: "files/", delimiter: "/" });
  const folder = () => folders[randomInt(folders.length)] ?? assert.fail("the store has no files");
  const name = (at = randomInt(Math.floor(files / folders.length))) =>
    `${folder()}${Math.floor(at / filesPerFolder)}/${at}`;
  const kinds = [
    ["a read", 5000, async () => (await client.get(name())).bytes()],
    ["a page of 1,000 files", 200, () => client.page({ after: name(), limit: 1000 })],
    ["a page of 250 folders", 200, () => client.page({ prefix: folder(), delimiter: "/", limit: 250 })],
  ] as const;
  const stopMeasuring = measureUsage([server.pid], "anonymous");
  for (const [title, count, request] of kinds) {
    for (let sent = 0; sent < count; sent++) await request();
    const before = server.cpuSeconds;
    for (let sent = 0; sent < count; sent++) await request();
    yield [`${title}: processor time`, `${((1000 * (server.cpuSeconds - before)) / count).toFixed(2)} ms`];
  }
  yield ["these requests: memory", mebibytes(stopMeasuring().peakBytes)];
}

/** Times searches of the whole store, beside `mc find` if MinIO's client is installed. Both must find as many files. */
async function* find(server: Server): Figures {
  setScrub(server, { replicas: false, catalog: false });
  server.spawn(limited);
  await server.untilIdle();
  const mcVariables = { MC_HOST_bench: server.s3Url, MC_CONFIG_DIR: `${server.directory}-mc` };
  const options = { env: { ...process.env, ...server.commandVariables, ...mcVariables }, maxBuffer: 2 ** 30 };
  const countLines = async (program: string, ...args: readonly string[]) =>
    (await promisify(execFile)(program, args, options)).stdout.split("\n").length - 1;
  const searches = [
    ["by name", ["--name", "*777"], ["--name", "*777"]],
    ["by size", ["--min-size", "1MiB"], ["--larger", "1MiB"]],
    ["of every file", [], []],
    ["by state", ["--state", "unsafe"], undefined],
  ] as const;
  for (const [title, own, mc] of searches) {
    const columns = "time, the server's processor time and memory, slowest other request";
    const ours = await measureSearch(server, () =>
      countLines(process.execPath, builtCommand(), "find", "files/", "--names", ...own),
    );
    yield [`\`deposito find\` ${title}: ${columns}`, ours.figures];
    if (mc === undefined || !isInstalled("mc")) continue;
    const theirs = await measureSearch(server, () => countLines("mc", "find", "bench/files", ...mc));
    assert.equal(ours.found, theirs.found, `the files found ${title}`);
    yield [`\`mc find\` ${title}: ${columns}`, theirs.figures];
  }
  await server.stop("SIGTERM");
}

/** Runs `search` while another client reads one file's record every 10 ms. */
async function measureSearch(server: Server, search: () => Promise<number>) {
  const { client } = server;
  const { name } = (await client.page({ prefix: "files/", limit: 1 })).records[0] ?? assert.fail("no files");
  await client.stat(name);
  const ended = new AbortController();
  let slowestMs = 0;
  const probe = async () => {
    while (!ended.signal.aborted) {
      const sentMs = performance.now();
      await client.stat(name);
      slowestMs = Math.max(slowestMs, performance.now() - sentMs);
      await delay(10);
    }
  };
  const [stopMeasuring, startMs] = [measureUsage([server.pid], "anonymous"), performance.now()];
  const [found] = await Promise.all([search().finally(() => ended.abort()), probe()]);
  const time = secondsSince(startMs);
  const { cpuMs, peakBytes } = stopMeasuring();
  return {
    found,
    figures: [time, seconds(cpuMs / 1000), mebibytes(peakBytes), `${Math.round(slowestMs)} ms`].join(", "),
  };
}

async function* scrub(server: Server): Figures {
  setScrub(server, { replicas: true, catalog: false });
  const { work } = await runUntilIdle(server, limited);
  yield ["a start and a day's scrub: processor time, read, memory", work];
  const replicas = await server.metric('deposito_scrub_replicas_total{condition="sound"}');
  yield ["replicas in a day's scrub", replicas.toLocaleString("en-US")];
  await server.stop("SIGTERM");
}

async function* check(server: Server): Figures {
  setScrub(server, { replicas: false, catalog: true });
  const { work } = await runUntilIdle(server, limited);
  yield ["a start and the check of the catalog and its spare: processor time, read, memory", work];
  yield ["rows in the catalog", (await server.metric("deposito_scrub_catalog_rows_total")).toLocaleString("en-US")];
  await server.stop("SIGTERM");
}

async function* kill(server: Server): Figures {
  setScrub(server, { replicas: false, catalog: false });
  server.spawn(limited);
  await server.untilReady();
  await deposit(server, "late", filesBeforeKill);
  await server.stop("SIGKILL");
  const { ready, work } = await runUntilIdle(server, limited);
  yield ["ready after `kill -9`: time, processor time", ready];
  yield ["that start until idle: processor time, read, memory", work];
  await server.stop("SIGTERM");
}

/** Last, because a repaired server compares its whole disk with the catalog at the next start. */
async function* repair(server: Server): Figures {
  const { root } = layoutOf(serverLayout(server.directory).data);
  for (const path of globSync(join(root, "catalog-*", "CURRENT"))) writeFileSync(path, "");
  server.spawn(limited);
  const stopMeasuring = measureUsage([server.pid], "anonymous");
  await server.untilReady();
  const figures = `${seconds(server.cpuSeconds)}, ${mebibytes(stopMeasuring().peakBytes)}`;
  yield ["ready after rebuilding the catalog from its spare: processor time, memory", figures];
  await server.stop("SIGTERM");
}

export const parts: Readonly<Record<string, (server: Server, plan: Plan) => Figures>> = {
  start,
  find,
  scrub,
  check,
  kill,
  repair,
};
