/**
 * `node bench/starts.ts`: measures how the start of one node, and its idle work afterwards, depend on the number of its
 * files. Each store is filled and stopped cleanly. Then all start and stay idle at the same time, and each is killed
 * while it writes and started again. Last, within 256 MiB, each repairs a damaged catalog and writes its spare. Linux only.
 */

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient } from "../client/index.ts";
import { serverLayout } from "../node/server/directory/server-directory.ts";
import { layoutOf } from "../node/storage/disk/layout.ts";
import { integerOption, readOptions } from "../scripts/options.ts";
import { freePorts } from "../test/support/free-ports.ts";
import { anonymousMemoryBytes, cpuSecondsOf, peakMemoryBytes } from "../test/support/process-stats.ts";
import { fetchWhenReady } from "./systems/system.ts";

const usage = `node bench/starts.ts [--files COUNT …] [--minutes M]

  --files COUNT   the size of one store; can be repeated (default: 200000 and 2000000)
  --minutes M     how long the nodes stay idle (default: 10)
`;
const { values } = readOptions(usage, {
  options: { files: { type: "string", multiple: true, default: ["200000", "2000000"] }, minutes: { type: "string" } },
});
const minutes = integerOption(usage, "minutes", values.minutes, { from: 1 }) ?? 10;
const root = join(import.meta.dirname, "..");
const [clientId, secret] = ["bench", randomUUID()];
const writers = 4;
const filesBeforeKill = 20_000;
const statusEveryMs = 60_000;
const maxStartMs = 1_800_000;

class Store {
  readonly files: number;
  readonly #folder = mkdtempSync(join(tmpdir(), "deposito-starts-"));
  readonly #addresses: readonly string[];
  #child: ChildProcess | undefined;

  constructor(files: number, ports: readonly number[]) {
    this.files = files;
    this.#addresses = ports.map((port) => `127.0.0.1:${port}`);
    process.on("exit", () => {
      this.#child?.kill("SIGKILL");
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
    });
  }

  get cpuSeconds(): number {
    return cpuSecondsOf(this.#child?.pid ?? 0);
  }

  /** The node's peak resident memory, and the space that its directory takes. */
  sizes(): readonly string[] {
    const diskKib = Number.parseInt(execFileSync("du", ["-sk", this.#folder], { encoding: "utf8" }), 10);
    return [peakMemoryBytes(this.#child?.pid ?? 0) / 1024, diskKib].map((kib) => `${Math.round(kib / 1024)} MiB`);
  }

  /** Returns the seconds until the node is ready. */
  async start(variables: NodeJS.ProcessEnv = {}): Promise<number> {
    const [s3, api, peer] = this.#addresses;
    const flags = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
    const env = { ...process.env, ...variables, DEPOSITO_ROOT_USER: clientId, DEPOSITO_ROOT_PASSWORD: secret };
    const startMs = performance.now();
    const args = [join(root, "dist", "node", "main.js"), "server", this.#folder, ...flags];
    this.#child = spawn(process.execPath, args, { env, stdio: "ignore" });
    await fetchWhenReady(`http://${api}/readyz`, {}, maxStartMs);
    return (performance.now() - startMs) / 1000;
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (this.#child?.kill(signal) === true) await once(this.#child, "exit");
  }

  /** For a stopped node. Returns the times of a repair and of writing the spare, and the peak of anonymous memory. */
  async repair(): Promise<readonly string[]> {
    const { root: data, spareCatalog } = layoutOf(serverLayout(this.#folder).data);
    let peakBytes = 0;
    const measure = async (isDone: () => boolean): Promise<string> => {
      const startMs = performance.now();
      const started = this.start({ DEPOSITO_MEMORY_LIMIT: "256MiB" });
      const timer = setInterval(
        () => (peakBytes = Math.max(peakBytes, anonymousMemoryBytes(this.#child?.pid ?? 0))),
        50,
      );
      await started;
      while (!isDone()) await delay(100);
      clearInterval(timer);
      const seconds = (performance.now() - startMs) / 1000;
      await this.stop("SIGTERM");
      return `${seconds.toFixed(1)} s`;
    };
    for (const path of globSync(join(data, "catalog-*", "CURRENT"))) writeFileSync(path, "");
    const repaired = await measure(() => true);
    rmSync(spareCatalog);
    return [repaired, await measure(() => existsSync(spareCatalog)), `${Math.round(peakBytes / 2 ** 20)} MiB`];
  }

  /** Deposits files of 100 bytes in batches. */
  async fill(count: number): Promise<void> {
    const client = new DepositoClient({ endpoints: [`http://${this.#addresses[1]}`], clientId, secret });
    const write = async () => {
      for await (const result of client.putMany(smallFiles(count / writers), { checkExisting: false }))
        if ("error" in result) throw result.error;
    };
    await Promise.all(Array.from({ length: writers }, write));
  }

  /** Asks for the status, as monitoring does. Returns whether the node has counted its files. */
  async isCounted(): Promise<boolean> {
    const authorization = `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
    const status = await fetchWhenReady(`http://${this.#addresses[1]}/v1/cluster`, { headers: { authorization } });
    return (
      (JSON.parse(status) as { readonly failureCost?: { readonly isExact: boolean } }).failureCost?.isExact === true
    );
  }
}

function* smallFiles(count: number): Generator<{ readonly name: string; readonly source: Buffer }> {
  const run = randomUUID().slice(0, 8);
  for (let at = 0; at < count; at++)
    yield { name: `files/${run}/${Math.floor(at / 1000)}/${at}`, source: randomBytes(100) };
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
execFileSync(process.execPath, [join(root, "scripts", "build.ts")]);
const stores: Store[] = [];
const sizes = new Map<Store, readonly string[]>();
for (const files of values.files) {
  const store = new Store(integerOption(usage, "files", files, { from: writers }) ?? 0, await freePorts(3));
  stores.push(store);
  await store.start();
  await store.fill(store.files);
  while (!(await store.isCounted())) await delay(1000);
  process.stderr.write(`${files} files took ${store.cpuSeconds} s of processor time\n`);
  sizes.set(store, store.sizes());
  await store.stop("SIGTERM");
}

const rows = new Map<Store, number[]>();
for (const store of stores) rows.set(store, [await store.start(), store.cpuSeconds]);
for (let minute = 0; minute < minutes; minute++) {
  for (const store of stores) await store.isCounted();
  await delay(statusEveryMs);
}
for (const [store, row] of rows) row.push(store.cpuSeconds);
for (const [store, row] of rows) {
  await store.fill(filesBeforeKill);
  await store.stop("SIGKILL");
  row.push(await store.start());
  await store.stop("SIGKILL");
  sizes.set(store, [...(sizes.get(store) ?? []), ...(await store.repair())]);
}

const head = [
  "files",
  "ready after",
  "processor time until then",
  `until ${minutes} minutes later`,
  "ready after `kill -9`",
  "peak memory while it was filled",
  "disk",
  "ready after a repair",
  "spare written after",
  "anonymous memory for both",
];
const lines = [...rows].map(([store, row]) => [
  store.files.toLocaleString("en-US"),
  ...row.map((seconds) => `${seconds.toFixed(1)} s`),
  ...(sizes.get(store) ?? []),
]);
for (const cells of [head, head.map(() => "---"), ...lines]) process.stdout.write(`| ${cells.join(" | ")} |\n`);
process.exit();
