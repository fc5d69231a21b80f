/**
 * `node bench/console.ts`: measures the web console in Chromium against local nodes: scrolling through a grid of photos,
 * loading and scrolling a long list, and uploading small files beside `deposito put`. Needs Linux's /proc.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { DepositoClient, type FileToPut } from "../client/index.ts";
import { exitWithUsage, integerOption, readOptions } from "../scripts/options.ts";
import { cameraPhoto } from "../test/console/support/camera-photo.ts";
import { ConsoleUser, openBrowser } from "../test/console/support/console-user.ts";
import { type Scrolled, scrollThrough, waitForThumbnails } from "../test/console/support/scroll-through.ts";
import { bundled } from "../test/support/node-bundle.ts";
import { peakMemoryBytes } from "../test/support/process-stats.ts";
import { percentile } from "./load/run.ts";
import { makeSmallFiles } from "./small-files.ts";
import { type StartedNodes, startNodes, threeReplicas } from "./systems/deposito.ts";
import { Processes } from "./systems/processes.ts";
import { sum } from "./usage.ts";

const usage = `node bench/console.ts [--only grid|list|upload] [OPTIONS]

  --photos COUNT    photos of 12 megapixels in the grid (5000). Each takes about 2 MiB in the temporary folder
  --stops COUNT     how often the grid stops to wait for its thumbnails (15)
  --files COUNT     files in the list (100000)
  --against DIR     also measures the list of another checkout, which must be built
  --uploads COUNT   files of 1 to 20 KiB to upload (3000)
  --rounds COUNT    rounds of the list and the upload, of which the median is shown (3)
`;
const option = { type: "string" } as const;
const { values } = readOptions(usage, {
  options: {
    only: option,
    photos: option,
    stops: option,
    files: option,
    against: option,
    uploads: option,
    rounds: option,
  },
});
const countOf = (name: keyof typeof values, fallback: number) =>
  integerOption(usage, name, values[name], { from: 1 }) ?? fallback;
const [photos, stops, files] = [countOf("photos", 5000), countOf("stops", 15), countOf("files", 100_000)];
const [uploads, rounds] = [countOf("uploads", 3000), countOf("rounds", 3)];
// The grid comes last, because its photos keep the disk busy.
const parts = { upload: measureUpload, list: measureList, grid: measureGrid };
if (values.only !== undefined && !Object.hasOwn(parts, values.only))
  exitWithUsage(usage, `--only must be grid, list or upload, not ${values.only}.`);

const root = join(import.meta.dirname, "..");
const oneNode = { ...threeReplicas, nodeCount: 1, replicas: 1 };
/** The pause before a measurement, so that background work of the previous step does not count towards it. */
const pauseMs = 2000;
const workDir = mkdtempSync(join(tmpdir(), "deposito-console-"));
const started: Processes[] = [];
process.on("exit", () => {
  for (const processes of started) processes.kill();
  rmSync(workDir, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

for (const [name, measure] of Object.entries(parts)) {
  if (values.only !== undefined && values.only !== name) continue;
  await measure();
  for (const processes of started) processes.kill();
}
process.exit();

/** Scrolls from the first photo to the last at 6,000 pixels a second, and stops at even distances. */
async function measureGrid(): Promise<void> {
  const nodes = await start(root, oneNode);
  const photo = await inConsole(nodes, (page) => cameraPhoto(page, 4000, 3000));
  // Equal files would share one thumbnail. Decoders ignore what follows the end of a JPEG.
  await fill(nodes, photos, (at) => ({
    name: `photos/IMG_${at}.jpg`,
    source: Buffer.concat([photo, Buffer.from(`${at}`)]),
  }));
  await inConsole(nodes, async (page, browser) => {
    await page.getByRole("button", { name: "Show as grid" }).click();
    const stopWatching = await watchMemory(browser);
    await page.evaluate(() => location.assign("#/files/photos/"));
    await page.locator(`[aria-colcount="${photos}"]`).waitFor();
    const heightPx = await page.evaluate(() => document.documentElement.scrollHeight);
    const [legs, waitsMs]: [Scrolled[], number[]] = [[], []];
    for (let stop = 0; stop < stops; stop++) {
      waitsMs.push(await timeMs(() => waitForThumbnails(page)));
      legs.push(await scrollThrough(page, { pxPerSecond: 6000 }, heightPx / stops));
    }
    waitsMs.push(await timeMs(() => waitForThumbnails(page)));
    const scrolled = { gaps: legs.flatMap(({ gaps }) => gaps), framesMs: legs.flatMap(({ framesMs }) => framesMs) };
    const { pageBytes, browserBytes, idleBytes } = stopWatching();
    printTable(
      [`${photos} photos of ${(photo.length / 2 ** 20).toFixed(1)} MiB`, ""],
      [
        ["frames with gaps", `${scrolled.gaps.length} of ${scrolled.framesMs.length}`],
        ["frame, p50", milliseconds(median(scrolled.framesMs))],
        ["frame, p99", milliseconds(quantile(scrolled.framesMs, 0.99))],
        ["all thumbnails of a screen, p50", milliseconds(median(waitsMs))],
        ["peak memory of the page's process (RSS)", mebibytes(pageBytes)],
        ["peak memory of the whole browser (PSS)", mebibytes(browserBytes)],
        ["the whole browser before the folder was opened", mebibytes(idleBytes)],
      ],
    );
  });
}

/** The checkouts take turns, so that a change in the machine's speed affects both. */
async function measureList(): Promise<void> {
  const sides: { readonly nodes: StartedNodes; readonly results: Record<string, number>[] }[] = [];
  for (const checkout of values.against === undefined ? [root] : [root, resolve(values.against)]) {
    const nodes = await start(checkout, oneNode);
    await fill(nodes, files, (at) => ({ name: `list/file-${at}.txt`, source: Buffer.from(`${at}`) }));
    sides.push({ nodes, results: [] });
  }
  for (let round = 0; round < rounds; round++)
    for (const { nodes, results } of round % 2 === 0 ? sides : sides.toReversed())
      results.push(await inConsole(nodes, listRound));
  const medians = (key: string) => sides.map(({ results }) => median(results.map((each) => each[key] ?? 0)).toFixed(0));
  const rows = Object.keys(sides[0]?.results[0] ?? {}).map((key) => [key, ...medians(key)]);
  printTable([`${files} files`, "this checkout", "the other"].slice(0, sides.length + 1), rows);
}

async function listRound(page: Page, browser: Browser): Promise<Record<string, number>> {
  const until = (selector: string) => page.waitForFunction((wanted) => document.querySelector(wanted), selector);
  const stopWatching = await watchMemory(browser);
  const firstMs = await timeMs(async () => {
    await page.evaluate(() => location.assign("#/files/list/"));
    await until("a.name.file");
  });
  const restMs = await timeMs(() => until(`[aria-rowcount="${files + 1}"]`));
  const { gaps, framesMs } = await scrollThrough(page, { pxPerFrame: Math.ceil((36 * files) / 200) }); // 200 frames
  const sortMs = await timeMs(async () => {
    await page.getByRole("button", { name: "Size", exact: true }).click();
    await until(".size[aria-sort]");
  });
  return {
    "first rows, ms": firstMs,
    "all rows, ms": firstMs + restMs,
    "frames with gaps": gaps.length,
    "frame, p50, ms": median(framesMs),
    "frame, p99, ms": quantile(framesMs, 0.99),
    "sorting by size, ms": sortMs,
    "peak memory of the page's process, MiB": stopWatching().pageBytes / 2 ** 20,
  };
}

/** The console and the command take turns. Each gets new files, and is timed until it reports that it has finished. */
async function measureUpload(): Promise<void> {
  const nodes = await start(root, threeReplicas);
  const { api, clientId, secret } = nodes;
  const env = {
    ...process.env,
    DEPOSITO_ENDPOINTS: api.join(),
    DEPOSITO_CLIENT_ID: clientId,
    DEPOSITO_CLIENT_SECRET: secret,
  };
  const main = bundled("main");
  const put = (folder: string) =>
    execFileSync(process.execPath, [main, "put", folder, "--quiet"], { env, cwd: workDir });
  const newFolder = async (name: string) => {
    makeSmallFiles(join(workDir, name), uploads);
    await delay(pauseMs);
    return name;
  };
  put(await newFolder("warm-up"));
  const commandMs: number[] = [];
  const inPage: Upload[] = [];
  for (let round = 0; round < rounds; round++) {
    const forCommand = await newFolder(`command-${round}`);
    commandMs.push(await timeMs(async () => put(forCommand)));
    const forConsole = await newFolder(`console-${round}`);
    inPage.push(await inConsole(nodes, (page) => upload(page, join(workDir, forConsole))));
    const stored = await new DepositoClient({ endpoints: api, clientId, secret }).usage({ prefix: `${forConsole}/` });
    if (stored.files !== uploads) throw new Error(`the console stored ${stored.files} of ${uploads} files`);
  }
  const rowOf = (title: string, timesMs: readonly number[]) => {
    const ms = median(timesMs);
    return [title, milliseconds(ms), (ms / median(commandMs)).toFixed(2)];
  };
  const [uploadMs, withPickerMs] = [inPage.map((each) => each.uploadMs), inPage.map((each) => each.withPickerMs)];
  printTable(
    [`${uploads} files of 1 to 20 KiB`, "time", "ratio"],
    [rowOf("`deposito put`", commandMs), rowOf("console", uploadMs), rowOf("console and file picker", withPickerMs)],
  );
}

interface Upload {
  /** From the moment at which the page gets the files. */
  readonly uploadMs: number;
  /** Includes the time in which the browser lists the folder, before the page knows of it. */
  readonly withPickerMs: number;
}

async function upload(page: Page, folder: string): Promise<Upload> {
  await page.evaluate(() => addEventListener("change", () => performance.mark("picked"), { capture: true }));
  const startMs = performance.now();
  await page.locator("input[webkitdirectory]").setInputFiles(folder);
  const elapsed = await page.waitForFunction(
    () =>
      /\d files? uploaded/.test(document.querySelector("#deposits-title")?.textContent ?? "") &&
      performance.measure("upload", "picked").duration,
    undefined,
    { polling: 20 },
  );
  return { withPickerMs: performance.now() - startMs, uploadMs: Number(await elapsed.jsonValue()) };
}

async function start(checkout: string, shape: typeof threeReplicas): Promise<StartedNodes> {
  const processes = new Processes(join(workDir, `nodes-${started.length}`));
  started.push(processes);
  return await startNodes(checkout, processes, shape);
}

async function fill({ api, clientId, secret }: StartedNodes, count: number, fileAt: (at: number) => FileToPut) {
  const all = function* () {
    for (let at = 0; at < count; at++) yield fileAt(at);
  };
  for await (const result of new DepositoClient({ endpoints: api, clientId, secret }).putMany(all()))
    if ("error" in result) throw result.error;
}

/** Signs in with a new browser, so that no measurement inherits the memory or the caches of another. */
async function inConsole<Result>(
  nodes: StartedNodes,
  action: (page: Page, browser: Browser) => Promise<Result>,
): Promise<Result> {
  const browser = await openBrowser({ after: () => undefined });
  try {
    const user = await ConsoleUser.open(browser, nodes.api[0] ?? "", {}, "/console#/files/");
    user.page.setDefaultTimeout(120_000);
    await user.signInAsClient(nodes);
    await stopRecordingRequests(user.page);
    await untilIdle(browser);
    return await action(user.page, browser);
  } finally {
    await browser.close();
  }
}

/** A new Chromium works for some seconds on its own pages. Waits until it uses less than 5 % of a core, or 10 seconds. */
async function untilIdle(browser: Browser): Promise<void> {
  const session = await browser.newBrowserCDPSession();
  const cpuSeconds = async () =>
    sum((await session.send("SystemInfo.getProcessInfo")).processInfo.map(({ cpuTime }) => cpuTime));
  for (let second = 0; second < 10; second++) {
    const before = await cpuSeconds();
    await delay(1000);
    if ((await cpuSeconds()) - before < 0.05) return;
  }
}

interface PageInternals {
  readonly _connection: {
    toImpl(page: Page): { delegate: { _mainFrameSession: { _client: { send(method: string): Promise<unknown> } } } };
  };
}

/**
 * Playwright has the page keep up to 200 MB of response bodies, which a user's browser does not. It has no public way
 * to turn that off.
 */
async function stopRecordingRequests(page: Page): Promise<void> {
  const { delegate } = (page as unknown as PageInternals)._connection.toImpl(page);
  await delegate._mainFrameSession._client.send("Network.disable");
}

/**
 * Starts watching the browser's memory. RSS counts the code that its processes share once for each of them, so their
 * total is sampled as PSS. @returns a function that stops watching and returns the peaks.
 */
async function watchMemory(browser: Browser) {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send("SystemInfo.getProcessInfo");
  const totalBytes = () => sum(processInfo.map(({ id }) => unlessEnded(proportionalBytes, id)));
  const idleBytes = totalBytes();
  let browserBytes = idleBytes;
  const timer = setInterval(() => (browserBytes = Math.max(browserBytes, totalBytes())), 500);
  return () => {
    clearInterval(timer);
    const renderers = processInfo.filter(({ type }) => type === "renderer");
    const pageBytes = Math.max(...renderers.map(({ id }) => unlessEnded(peakMemoryBytes, id)));
    return { pageBytes, browserBytes, idleBytes };
  };
}

function proportionalBytes(pid: number): number {
  return 1024 * Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))?.[1]);
}

/** Chromium ends its idle helper processes. */
function unlessEnded(read: (pid: number) => number, pid: number): number {
  try {
    return read(pid) || 0;
  } catch {
    return 0;
  }
}

async function timeMs(action: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await action();
  return performance.now() - startMs;
}

function quantile(samples: readonly number[], share: number): number {
  return percentile(Float64Array.from(samples).sort(), share);
}

function median(samples: readonly number[]): number {
  return quantile(samples, 0.5);
}

function milliseconds(ms: number): string {
  return `${Math.round(ms)} ms`;
}

function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`;
}

function printTable(head: readonly string[], rows: readonly (readonly string[])[]): void {
  const lines = [head, head.map(() => "---"), ...rows];
  process.stdout.write(`${lines.map((cells) => `| ${cells.join(" | ")} |\n`).join("")}\n`);
}
