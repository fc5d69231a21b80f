/** A worker thread started by `hash-thread.ts`. Hashes ranges of the shared memory in the order of the messages. */

import { parentPort, workerData } from "node:worker_threads";
import { RunningDigests, SectionDigests } from "./digests.ts";
import type { HashRequest, HashResponse } from "./hash-thread.ts";

const memory = new Uint8Array(workerData as SharedArrayBuffer);
const bodies = new Map<number, { readonly whole: RunningDigests; readonly sections: SectionDigests }>();

parentPort?.on("message", (request: HashRequest) => {
  const { body } = request;
  const running = bodies.get(body);
  switch (request.type) {
    case "begin":
      return void bodies.set(body, { whole: new RunningDigests(request.algorithms), sections: new SectionDigests() });
    case "add": {
      const bytes = memory.subarray(request.start, request.end);
      running?.whole.update(bytes);
      const sections = running?.sections.update(request.sections, bytes) ?? [];
      return respond({ type: "free", body, start: request.start, sections });
    }
    case "digest":
      return respond({ type: "digest", body, digests: running?.whole.digests() ?? {} });
    case "drop":
      return void bodies.delete(body);
  }
});

function respond(response: HashResponse): void {
  parentPort?.postMessage(response);
}
