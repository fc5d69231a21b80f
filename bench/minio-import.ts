/**
 * `node bench/minio-import.ts`: measures the import of volumes that MinIO has written, against `cp -r` for large objects
 * and against `mc mirror` for small ones. It needs `minio` and `mc` on the path. Linux only.
 */

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { exitWithUsage, integerOption, readOptions } from "../scripts/options.ts";
import { elements } from "../test/api/s3/support/responses.ts";
import { lacks, startRealMinio } from "../test/minio-import/support/real-minio.ts";
import { encode, root, S3Port } from "../test/minio-import/support/s3-port.ts";
import { cleanUpOnExit } from "../test/support/exit-cleanup.ts";
import { freePorts } from "../test/support/free-ports.ts";
import { peakMemoryBytes } from "../test/support/process-stats.ts";
import { percentile } from "./load/run.ts";
import { builtCommand } from "./systems/build.ts";

const usage = `node bench/minio-import.ts [options]

  --only large|small   runs one half
  --large COUNT        the number of large objects (default: 8)
  --large-mib M        the size of each (default: 256)
  --part-mib M         the size of their parts, in the volume of multipart uploads (default: 16)
  --rounds N           how often each volume of large objects is imported and copied (default: 3)
  --small COUNT        the number of small objects in one volume; can be repeated (default: 10000 and 100000)
  --small-bytes B      the size of each (default: 4096)
  --keep DIR           keeps MinIO's volumes there, and reuses those that an earlier run has filled
`;
const text = { type: "string" } as const;
const { values } = readOptions(usage, {
  options: {
    only: text,
    large: text,
    "large-mib": text,
    "part-mib": text,
    rounds: text,
    small: { type: "string", multiple: true, default: ["10000", "100000"] },
    "small-bytes": text,
    keep: text,
  },
});
const mib = 2 ** 20;
const largeCount = integerOption(usage, "large", values.large, { from: 1 }) ?? 8;
const largeMib = integerOption(usage, "large-mib", values["large-mib"], { from: 1, to: 2047 }) ?? 256;
const partMib = integerOption(usage, "part-mib", values["part-mib"], { from: 5 }) ?? 16;
const rounds = integerOption(usage, "rounds", values.rounds, { from: 1 }) ?? 3;
const smallCounts = values.small.map((count) => integerOption(usage, "small", count, { from: 1 }) ?? 0);
const smallBytes = integerOption(usage, "small-bytes", values["small-bytes"], { from: 0 }) ?? 4096;
if (![undefined, "large", "small"].includes(values.only)) exitWithUsage(usage, "--only must be large or small.");
if (lacks("minio", "mc")) exitWithUsage(usage, "minio and mc must be on the path.");

const bucket = "bench";
const pollMs = 25;
const keptIn = values.keep === undefined ? undefined : resolve(values.keep);
if (keptIn !== undefined) mkdirSync(keptIn, { recursive: true });
// The copies go to the same file system as the imports.
const scratch = mkdtempSync(join(keptIn ?? tmpdir(), "deposito-import-"));
const remove = (path: string) => rmSync(path, { recursive: true, force: true, maxRetries: 20 });
let killServer = () => {};
cleanUpOnExit({ killAll: () => killServer(), removeFolder: () => remove(scratch) });
/** Each MinIO is stopped explicitly, or on exit. */
const noTest = { after: () => undefined };

interface Shape {
  readonly count: number;
  readonly sizeBytes: number;
  readonly partBytes?: number;
}

/** Returns a directory in which MinIO has stored such objects, 1,000 in each folder. */
async function filledVolume({ count, sizeBytes, partBytes }: Shape): Promise<string> {
  const volume = join(keptIn ?? scratch, `${count}-of-${sizeBytes}-in-${partBytes ?? "one"}`);
  if (existsSync(`${volume}.filled`)) return volume;
  process.stderr.write(`Filling ${volume}\n`);
  remove(volume);
  const { s3, stop } = await startRealMinio(noTest, [volume]);
  await s3.call("PUT", `/${bucket}`);
  const queue = Array.from({ length: count }).keys();
  const fill = async () => {
    for (const at of queue) {
      const [path, body] = [`/${bucket}/${Math.floor(at / 1000)}/${at}`, randomBytes(sizeBytes)];
      await (partBytes === undefined ? s3.call("PUT", path, { body }) : uploadInParts(s3, path, body, partBytes));
    }
  };
  await Promise.all(Array.from({ length: sizeBytes > mib ? 2 : 32 }, fill));
  await stop();
  writeFileSync(`${volume}.filled`, "");
  return volume;
}

async function uploadInParts(s3: S3Port, path: string, bytes: Buffer, partBytes: number): Promise<void> {
  const created = await s3.call("POST", `${path}?uploads=`);
  const url = `${path}?uploadId=${encode(elements(created.bytes.toString(), "UploadId")[0] ?? "")}`;
  let list = "";
  for (let at = 0, number = 1; at < bytes.length; at += partBytes, number++) {
    const { headers } = await s3.call("PUT", `${url}&partNumber=${number}`, {
      body: bytes.subarray(at, at + partBytes),
    });
    list += `<Part><PartNumber>${number}</PartNumber><ETag>${headers.etag}</ETag></Part>`;
  }
  await s3.call("POST", url, { body: `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>` });
}

/** Gives every measurement the same start: MinIO's files are in the page cache, and nothing waits to be written. */
function warmUp(volume: string): void {
  remove(join(volume, ".deposito"));
  execFileSync("find", [volume, "-type", "f", "-exec", "cat", "{}", "+"], { stdio: "ignore" });
  execFileSync("sync");
}

async function secondsOf(work: () => unknown): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

interface Start {
  /** From the start of the process until it is ready, so with the check and the import. */
  readonly seconds: number;
  readonly peakBytes: number;
  /** Leaves out mapped files, such as LevelDB's tables, which the kernel can drop. It is sampled. */
  readonly peakAnonymousBytes: number;
}

/** Runs `deposito server` until `use` resolves, and then removes what it has stored. */
async function withServer(directory: string, use: (s3: S3Port) => Promise<void>): Promise<Start> {
  const ports = await freePorts(3);
  const flags = ["address", "console-address", "peer-address"].map((flag, at) => `--${flag}=127.0.0.1:${ports[at]}`);
  const s3 = new S3Port(ports[0] ?? 0);
  const env = { ...process.env, DEPOSITO_ROOT_USER: root.clientId, DEPOSITO_ROOT_PASSWORD: root.secret };
  const args = [builtCommand(), "server", directory, ...flags];
  const startMs = performance.now();
  const child = spawn(process.execPath, args, { env });
  killServer = () => void child.kill("SIGKILL");
  let [output, peakAnonymousBytes] = ["", 0];
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  // Not by asking the server: forty connections a second would take processor time from the import.
  while (!output.includes(" is ready")) {
    if (child.exitCode !== null || child.signalCode !== null) throw new Error(`deposito has exited:\n${output}`);
    const kib = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1];
    peakAnonymousBytes = Math.max(peakAnonymousBytes, 1024 * Number(kib ?? 0));
    await delay(pollMs);
  }
  const seconds = (performance.now() - startMs) / 1000;
  const peakBytes = peakMemoryBytes(child.pid ?? 0);
  await use(s3);
  killServer();
  await once(child, "exit");
  remove(join(directory, ".deposito"));
  return { seconds, peakBytes, peakAnonymousBytes };
}

/** A time means nothing if objects are missing. */
async function assertHolds(s3: S3Port, { count, sizeBytes }: Shape): Promise<void> {
  let found = 0;
  for (let after: string | undefined = ""; after !== undefined;) {
    const page: string = (await s3.call("GET", `/${bucket}?list-type=2&start-after=${encode(after)}`)).bytes.toString();
    found += elements(page, "Size").filter((size) => Number(size) === sizeBytes).length;
    after = elements(page, "Key").at(-1);
  }
  assert.equal(found, count, "objects are missing");
}

function measureImport(volume: string, shape: Shape): Promise<Start> {
  warmUp(volume);
  return withServer(volume, (s3) => assertHolds(s3, shape));
}

async function measureCopy(volume: string): Promise<number> {
  warmUp(volume);
  const copy = join(scratch, "copy");
  const seconds = await secondsOf(() => execFileSync("sh", ["-c", 'cp -r "$0" "$1" && sync', volume, copy]));
  remove(copy);
  return seconds;
}

/** Both servers are ready before the time starts. */
async function measureMirror(volume: string, shape: Shape): Promise<number> {
  let seconds = 0;
  await withServer(join(scratch, "mirror"), async (s3) => {
    const alias = { MC_HOST_deposito: `http://${root.clientId}:${root.secret}@127.0.0.1:${s3.port}` };
    warmUp(volume);
    const minio = await startRealMinio(noTest, [volume], alias);
    await s3.call("PUT", `/${bucket}`);
    seconds = await secondsOf(() =>
      minio.mc("mirror", "--quiet", "--preserve", `minio/${bucket}`, `deposito/${bucket}`),
    );
    await minio.stop();
    await assertHolds(s3, shape);
  });
  return seconds;
}

const median = (numbers: readonly number[]) => percentile(Float64Array.from(numbers).sort(), 0.5);
const secondsText = (seconds: number) => `${seconds.toFixed(2)} s`;
const mibText = (bytes: number) => `${Math.round(bytes / mib)} MiB`;
const printRow = (...cells: readonly string[]) => process.stdout.write(`| ${cells.join(" | ")} |\n`);

function printHead(...cells: readonly string[]): void {
  process.stdout.write("\n");
  printRow(...cells);
  printRow(...cells.map(() => "---"));
}

async function compareWithCopy(title: string, shape: Shape): Promise<void> {
  const volume = await filledVolume(shape);
  const [imports, copies]: [Start[], number[]] = [[], []];
  const steps = [
    async () => imports.push(await measureImport(volume, shape)),
    async () => copies.push(await measureCopy(volume)),
  ];
  for (let round = 0; round < rounds; round++)
    for (const step of round % 2 === 0 ? steps : steps.toReversed()) await step();
  const importSeconds = median(imports.map(({ seconds }) => seconds));
  printRow(
    title,
    secondsText(importSeconds),
    secondsText(median(copies)),
    (median(copies) / importSeconds).toFixed(2),
    mibText(median(imports.map(({ peakBytes }) => peakBytes))),
  );
  if (keptIn === undefined) remove(volume);
}

async function compareWithMirror(shape: Shape): Promise<void> {
  const volume = await filledVolume(shape);
  const { seconds, peakBytes, peakAnonymousBytes } = await measureImport(volume, shape);
  const mirrorSeconds = await measureMirror(volume, shape);
  printRow(
    shape.count.toLocaleString("en-US"),
    ...[seconds, mirrorSeconds].map(secondsText),
    (mirrorSeconds / seconds).toFixed(2),
    ...[peakBytes, peakAnonymousBytes].map(mibText),
  );
}

builtCommand(); // before anything is timed
const empty = await withServer(join(scratch, "empty"), async () => undefined);
process.stdout.write(
  "An import's time runs from the start of the process until it is ready. A ratio above 1 means that the import is faster.\n" +
    `A start on an empty directory takes ${secondsText(empty.seconds)} and ${mibText(empty.peakBytes)}.\n`,
);
if (values.only !== "small") {
  const shape = { count: largeCount, sizeBytes: largeMib * mib };
  printHead(`${largeCount} objects of ${largeMib} MiB`, "import", "`cp -r` and `sync`", "ratio", "peak memory");
  await compareWithCopy("in one part", shape);
  await compareWithCopy(`in parts of ${partMib} MiB`, { ...shape, partBytes: partMib * mib });
}
if (values.only !== "large") {
  const mirror = "`mc mirror` from MinIO into deposito";
  printHead(`objects of ${smallBytes} bytes`, "import", mirror, "ratio", "peak memory", "without mapped files");
  for (const count of smallCounts) await compareWithMirror({ count, sizeBytes: smallBytes });
}
process.exit();
