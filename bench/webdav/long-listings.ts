/** Measures what one `PROPFIND` of a very large folder costs a server with little memory, and its other clients. */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { DepositoClient } from "../../client/index.ts";
import { Connection } from "../load/connection.ts";
import type { Processes } from "../systems/processes.ts";
import { digits, markdownTable } from "../table.ts";
import { measureUsage } from "../usage.ts";
import { authorization, bucket, type Contender, restartDeposito, startDeposito } from "./servers.ts";

const [limitMib, maxWaitMs] = [256, 100];
const pauseMs = 5;
const slowMibPerSecond = 8;
const entryStart = "<D:response>";

interface Listing {
  readonly title: string;
  readonly folder: string;
  readonly encoding?: "gzip";
  readonly mibPerSecond?: number;
}

const listings: readonly Listing[] = [
  { title: "files", folder: "files" },
  { title: "files, compressed", folder: "files", encoding: "gzip" },
  { title: `files, read at ${slowMibPerSecond} MiB/s`, folder: "files", mibPerSecond: slowMibPerSecond },
  { title: "subfolders", folder: "folders" },
];

/** @throws if a listing lacks an entry, or a request fails. */
export async function measureLongListings(
  processes: Processes,
  entries: number,
): Promise<{ readonly markdown: string; readonly excesses: readonly string[] }> {
  // Within the limit, the fill would spend much of its time on garbage collection.
  const { owner } = await startDeposito(processes);
  await Promise.all([
    fill(owner, 10, (at) => `few/${at}`),
    fill(owner, entries, (at) => `files/photo-${at}.jpg`),
    fill(owner, entries, (at) => `folders/album-${at}/photo.jpg`),
  ]);
  const { webdav } = await restartDeposito(processes, `${limitMib}MiB`);
  // The first request of a user hashes the password.
  await readListing(webdav, { title: "few", folder: "few" }, 10);
  const rows: string[][] = [];
  const excesses: string[] = [];
  for (const listing of listings) {
    const title = `${digits(entries)} ${listing.title}`;
    const [stopMeasuring, startMs] = [measureUsage(webdav.pids, "anonymous"), performance.now()];
    const ended = new AbortController();
    const [waitMs] = await Promise.all([
      longestWaitMs(webdav, ended.signal),
      readListing(webdav, listing, entries).finally(() => ended.abort()),
    ]);
    const [seconds, peakMib] = [(performance.now() - startMs) / 1000, stopMeasuring().peakBytes / 2 ** 20];
    rows.push([title, `${digits(seconds)} s`, `${digits(peakMib)} MiB`, `${digits(waitMs)} ms`]);
    if (peakMib > limitMib) excesses.push(`the memory for ${title}`);
    if (waitMs > maxWaitMs) excesses.push(`the longest wait beside ${title}`);
  }
  return { markdown: markdownTable(["a folder of", "time", "peak memory", "longest wait"], rows), excesses };
}

async function fill(owner: DepositoClient, count: number, nameOf: (at: number) => string): Promise<void> {
  function* files() {
    for (let at = 0; at < count; at++) yield { name: `${bucket}/${nameOf(at)}`, source: randomBytes(100) };
  }
  for await (const result of owner.putMany(files(), { checkExisting: false }))
    if ("error" in result) throw result.error;
}

async function readListing({ url }: Contender, listing: Listing, entries: number): Promise<void> {
  const { folder, encoding = "identity", mibPerSecond = Number.POSITIVE_INFINITY } = listing;
  const headers = { authorization, depth: "1", "accept-encoding": encoding };
  const startMs = performance.now();
  const { status, body } = await fetch(`${url}/dav/${bucket}/${folder}/`, { method: "PROPFIND", headers });
  let [found, readBytes, tail] = [0, 0, ""];
  for await (const chunk of body ?? []) {
    const text = tail + Buffer.from(chunk).toString("latin1");
    found += text.split(entryStart).length - 1;
    tail = text.slice(1 - entryStart.length);
    readBytes += chunk.length;
    const earlyMs = startMs + (1000 * readBytes) / (mibPerSecond * 2 ** 20) - performance.now();
    if (earlyMs > 0) await delay(earlyMs);
  }
  // The folder itself is an entry too.
  if (found !== entries + 1) throw new Error(`${listing.title}: status ${status}, with ${found} entries`);
}

/** Reads a small file and lists a small folder in turn, as the same user, whose share the long listing uses too. */
async function longestWaitMs({ url, get, list }: Contender, ended: AbortSignal): Promise<number> {
  const connection = await Connection.open(url);
  let longestMs = 0;
  for (let number = 0; !ended.aborted; number++) {
    const startMs = performance.now();
    await connection.send(number % 2 === 0 ? get("few/0") : list("few"));
    longestMs = Math.max(longestMs, performance.now() - startMs);
    await delay(pauseMs);
  }
  connection.close();
  return longestMs;
}
