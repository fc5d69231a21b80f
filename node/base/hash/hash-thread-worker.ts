/** The worker thread started by `hash-thread.ts`. Hashes ranges of the shared memory in the order of the messages. */

import { parentPort, workerData } from "node:worker_threads";
import { RunningDigests } from "./digests.ts";
import type { HashRequest, HashResponse } from "./hash-thread.ts";

const memory = new Uint8Array(workerData as SharedArrayBuffer);
const bodies = new Map<number, RunningDigests>();

parentPort?.on("message", (request: HashRequest) => {
  const { body } = request;
  switch (request.type) {
    case "begin":
      return void bodies.set(body, new RunningDigests(request.algorithms));
    case "add":
      bodies.get(body)?.update(memory.subarray(request.start, request.end));
      return respond({ type: "free", start: request.start });
    case "digest":
      return respond({ type: "digest", body, digests: bodies.get(body)?.digests() ?? {} });
    case "drop":
      return void bodies.delete(body);
  }
});

function respond(response: HashResponse): void {
  parentPort?.postMessage(response);
}
