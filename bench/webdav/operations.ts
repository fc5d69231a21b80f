/** Times what a file manager does, on each server in turn, and compares WebDAV's cost with that of the HTTP API. */

import { randomBytes } from "node:crypto";
import { type Failure, type Load, run } from "../load/run.ts";
import { pageLimit } from "../systems/system.ts";
import { digits, failuresOf, markdownTable, medianOf } from "../table.ts";
import { measureIdleUsage, sum } from "../usage.ts";
import type { Contender } from "./servers.ts";

const maxCostRatio = 1.2;
const [smallFiles, largeMib] = [200, 32];
const [listings, readsPerFile] = [20, 3];
/** A server that opens each file for a listing would otherwise take most of the run. */
const maxListingSeconds = 1;
/** For deposito only, whose code is compiled while it runs. */
const warmUpRounds = 6;
/** The others are not held to a limit, so they need less precision. */
const roundsOfOthers = 3;

type PartOfLoad = Pick<Load, "request"> & Partial<Load>;

interface Operation {
  readonly title: string;
  /** Each round has a folder of its own, where an operation finds what the earlier ones have left. */
  readonly load: (contender: Contender, folder: string) => PartOfLoad;
}

interface Figures {
  readonly perSecond: number;
  readonly cpuMs: number;
  readonly failures: readonly Failure[];
}

/** Every file has other bytes, so that no server can store them once for all. */
const small = (): Buffer => randomBytes(4096);
const largeBytes = randomBytes(largeMib << 20);
/** Only for one client, because it reuses the buffer. */
const large = (): Buffer => largeBytes.fill(randomBytes(16), 0, 16);

const operations: readonly Operation[] = [
  {
    title: "list 1,000 files",
    load: ({ list }) => ({
      clients: 1,
      maxRequests: listings,
      seconds: maxListingSeconds,
      request: () => list("listed"),
    }),
  },
  {
    title: "`PUT` 4 KiB",
    load: ({ put }, folder) => ({ maxRequests: smallFiles, request: (at) => put(`${folder}/${at}.bin`, small()) }),
  },
  {
    title: "`GET` 4 KiB",
    load: ({ get }, folder) => ({
      maxRequests: smallFiles * readsPerFile,
      request: (at) => get(`${folder}/${at % smallFiles}.bin`),
    }),
  },
  {
    title: "`MOVE`",
    load: ({ move }, folder) => ({
      maxRequests: smallFiles,
      request: (at) => move(`${folder}/${at}.bin`, `${folder}/moved-${at}.bin`),
    }),
  },
  {
    title: "`DELETE`",
    load: ({ remove }, folder) => ({ maxRequests: smallFiles, request: (at) => remove(`${folder}/moved-${at}.bin`) }),
  },
  {
    title: `\`PUT\` ${largeMib} MiB`,
    load: ({ put }, folder) => ({ clients: 1, maxRequests: 1, request: () => put(`${folder}/large.bin`, large()) }),
  },
  {
    title: `\`GET\` ${largeMib} MiB`,
    load: ({ get }, folder) => ({ clients: 1, maxRequests: readsPerFile, request: () => get(`${folder}/large.bin`) }),
  },
];

/** The first two contenders are deposito's WebDAV and its HTTP API. */
export async function compareOperations(
  contenders: readonly [Contender, Contender, ...Contender[]],
  { rounds, clients }: { readonly rounds: number; readonly clients: number },
): Promise<{ readonly markdown: string; readonly excesses: readonly string[] }> {
  for (const contender of contenders.toSpliced(1, 1)) {
    await contender.makeFolder("listed");
    const request = (at: number) => contender.put(`listed/photo-${at}.jpg`, small());
    const { failures } = await measure(contender, { clients, maxRequests: pageLimit, request });
    // SeaweedFS now and then refuses one of several concurrent uploads.
    const retry = (at: number) => request(failures[at]?.number ?? 0);
    const lost = failuresOf([await measure(contender, { maxRequests: failures.length, request: retry })]);
    if (lost !== "") throw new Error(`${contender.name} did not store its files: ${lost}`);
  }
  const results = operations.map(() => contenders.map((): Figures[] => []));
  for (let round = -warmUpRounds; round < rounds; round++) {
    const active = round >= 0 && round < roundsOfOthers ? contenders : contenders.slice(0, 2);
    const turns = active.map((contender, at) => ({ contender, at, folder: `round${round}-${at}` }));
    if (round % 2 !== 0) turns.reverse();
    process.stderr.write(round < 0 ? "warm-up\n" : `round ${round + 1} of ${rounds}\n`);
    for (const { contender, folder } of turns) await contender.makeFolder(folder);
    for (const [index, { load }] of operations.entries())
      for (const { contender, at, folder } of turns) {
        const figures = await measure(contender, { clients, ...load(contender, folder) });
        if (round >= 0) results[index]?.[at]?.push(figures);
      }
  }
  const excesses: string[] = [];
  const rows = operations.map(({ title }, index) => {
    const all = results[index] ?? [];
    const [webdav = [], httpApi = []] = all;
    const ratio = costRatio(webdav, httpApi);
    if (!(ratio <= maxCostRatio)) excesses.push(`${title} costs ${ratio.toFixed(2)} times as much through WebDAV`);
    const cells = all.map((each) => `${digits(medianOf(each, "perSecond"))}/s, ${digits(medianOf(each, "cpuMs"))} ms`);
    return [title, ...cells.toSpliced(2, 0, ratio.toFixed(2))];
  });
  const head = ["", ...contenders.map(({ name }) => name).toSpliced(2, 0, "cost ratio")];
  const remarks = contenders.map(({ name, remark }, at) => {
    const failures = failuresOf(results.flatMap((all) => all[at] ?? []));
    if (failures !== "" && at < 2) excesses.push(`the failures of ${name}`);
    return `- ${name} ${remark}. Failed requests: ${failures || "none"}.`;
  });
  return { markdown: [markdownTable(head, rows), "", ...remarks].join("\n"), excesses };
}

/**
 * The median over pairs of rounds. Each protocol goes first once in a pair, because the first pays for cold caches and
 * for the background work of the operation before. A change of the machine's speed affects both alike.
 */
function costRatio(webdav: readonly Figures[], httpApi: readonly Figures[]): number {
  const cost = (rounds: readonly Figures[], pair: number) =>
    sum(rounds.slice(2 * pair, 2 * pair + 2).map(({ cpuMs }) => cpuMs));
  const pairs = Array.from({ length: Math.ceil(webdav.length / 2) }, (_, pair) => ({
    ratio: cost(webdav, pair) / cost(httpApi, pair),
  }));
  return medianOf(pairs, "ratio");
}

async function measure({ url, pids }: Contender, load: PartOfLoad): Promise<Figures> {
  const stopMeasuring = measureIdleUsage(pids);
  const { requests, perSecond, failures } = await run({
    urls: [url],
    clients: 1,
    seconds: Number.POSITIVE_INFINITY,
    ...load,
  });
  const { cpuMs } = stopMeasuring();
  return { perSecond, cpuMs: cpuMs / requests, failures };
}
