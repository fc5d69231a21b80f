/** Counts what a new `deposito server` allocates and syncs for one client's S3 requests. */

import { randomUUID } from "node:crypto";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundled } from "../../test/support/node-bundle.ts";
import { ServerProcess } from "../../test/support/server-process.ts";
import { Connection } from "../load/connection.ts";
import { percentile } from "../load/run.ts";
import { s3Requests } from "../systems/s3.ts";
import type { Request } from "../systems/system.ts";
import type { Counts, expectedSyncs, RequestCounts, Sample } from "./record.ts";

const fileCount = 100;
const content = Buffer.alloc(1024, "x");
const largeContent = Buffer.alloc(300 << 10, "x");

export interface Counted {
  readonly allocations: RequestCounts;
  readonly syncs: typeof expectedSyncs;
}

export async function countRequests(): Promise<Counted> {
  await using resources = new AsyncDisposableStack();
  const folder = resources.use(mkdtempDisposableSync(join(tmpdir(), "deposito-counts-")));
  const server = await ServerProcess.create({ after: (stop) => resources.defer(async () => void (await stop())) });
  const [clientId, secret] = ["bench", randomUUID()];
  const variables = {
    DEPOSITO_ROOT_USER: clientId,
    DEPOSITO_ROOT_PASSWORD: secret,
    // The sizes of the caches must not depend on the machine.
    DEPOSITO_MEMORY_LIMIT: "1GiB",
    NODE_OPTIONS: `--import ${pathToFileURL(bundled("counts-probe")).href}`,
  };
  await server.start([join(folder.path, "data")], { variables });
  const url = `http://${server.host}:${server.ports.s3}`;
  const s3 = await s3Requests({ s3: [url], clientId, secret });
  const sample = (requestFor: RequestBuilder, count = fileCount) => samplesOf(server, url, requestFor, count);
  const put = await sample((name) => s3.deposit(name, content));
  const get = await sample((name) => s3.retrieve(name));
  const list = await sample(() => s3.list("small", "0"));
  const removal = await sample((name) => s3.remove(name), 10);
  const largePut = await sample((name) => s3.deposit(name, largeContent));
  return {
    allocations: { put: medianCounts(put), get: medianCounts(get), list: medianCounts(list) },
    syncs: {
      put: median(put, "syncs"),
      get: median(get, "syncs"),
      list: median(list, "syncs"),
      // Most of these also create their blob's directory.
      largePut: Math.min(...largePut.map(({ syncs }) => syncs)),
      delete: median(removal, "syncs"),
    },
  };
}

type RequestBuilder = (name: string) => Request;

async function samplesOf(
  server: ServerProcess,
  url: string,
  requestFor: RequestBuilder,
  count: number,
): Promise<readonly Sample[]> {
  const printed = (): readonly string[] => server.stdout.match(/(?<=^counts ).*\n/gm) ?? [];
  const before = printed().length;
  const connection = await Connection.open(url);
  try {
    for (let number = 0; number < count; number++) {
      const status = await connection.exchange(requestFor(`small/${1000 + number}`));
      if (status >= 300) throw new Error(`a request got status ${status}. ${server.report}`);
    }
  } finally {
    connection.close();
  }
  await server.until("each request is counted", () => printed().length === before + count);
  // The first line is about the request before these.
  return printed()
    .slice(before + 1)
    .map((line) => JSON.parse(line) as Sample);
}

function medianCounts(samples: readonly Sample[]): Counts {
  // About fifty requests allocate more, until V8 has warmed up. The median of all would fall on that step.
  const warm = samples.slice(samples.length / 2);
  return { heapBytes: median(warm, "heapBytes"), promises: median(warm, "promises") };
}

/** The median ignores the requests in which a table grows. */
function median(samples: readonly Sample[], kind: keyof Sample): number {
  return percentile(Float64Array.from(samples, (each) => each[kind]).sort(), 0.5);
}
