/** Counts what a new `deposito server` allocates for one client's small S3 requests. */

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
import type { Counts, RequestCounts } from "./record.ts";

const fileCount = 100;
const content = Buffer.alloc(1024, "x");

export async function countRequests(): Promise<RequestCounts> {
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
  const count = (requestFor: RequestBuilder) => medianCounts(server, url, requestFor);
  return {
    put: await count((name) => s3.deposit(name, content)),
    get: await count((name) => s3.retrieve(name)),
    list: await count(() => s3.list("small", "0")),
  };
}

type RequestBuilder = (name: string) => Request;

/** The median ignores the first requests, which compile code, and those in which a table grows. */
async function medianCounts(server: ServerProcess, url: string, requestFor: RequestBuilder): Promise<Counts> {
  const printed = (): readonly string[] => server.stdout.match(/(?<=^counts ).*\n/gm) ?? [];
  const before = printed().length;
  const connection = await Connection.open(url);
  try {
    for (let number = 0; number < fileCount; number++) {
      const status = await connection.exchange(requestFor(`small/${1000 + number}`));
      if (status !== 200) throw new Error(`a request got status ${status}. ${server.report}`);
    }
  } finally {
    connection.close();
  }
  await server.until("each request is counted", () => printed().length === before + fileCount);
  // The first line is about the request before these. A request during which V8 collected garbage shows no growth.
  const samples = printed()
    .slice(before + 1)
    .map((line) => JSON.parse(line) as Counts)
    .filter(({ heapBytes }) => heapBytes > 0);
  const median = (kind: keyof Counts) => percentile(Float64Array.from(samples, (each) => each[kind]).sort(), 0.5);
  return { heapBytes: median("heapBytes"), promises: median("promises") };
}
