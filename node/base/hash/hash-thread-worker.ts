/** A worker thread started by `hash-thread.ts`. Hashes the chunks that it is given in order, and gives them back. */

import { parentPort } from "node:worker_threads";
import { RunningDigests, SectionDigests } from "./digests.ts";
import type { HashRequest, HashResponse } from "./hash-thread.ts";

const bodies = new Map<number, { readonly whole: RunningDigests; readonly sections: SectionDigests }>();

parentPort?.on("message", (request: HashRequest) => {
  const { body } = request;
  const running = bodies.get(body);
  switch (request.type) {
    case "begin":
      return void bodies.set(body, { whole: new RunningDigests(request.algorithms), sections: new SectionDigests() });
    case "add": {
      const { bytes } = request;
      running?.whole.update(bytes);
      const sections = running?.sections.update(request.sections, bytes) ?? [];
      return respond({ type: "free", body, buffer: bytes.buffer, sections }, [bytes.buffer]);
    }
    case "digest":
      return respond({ type: "digest", body, digests: running?.whole.digests() ?? {} });
    case "drop":
      return void bodies.delete(body);
  }
});

function respond(response: HashResponse, transferred: ArrayBuffer[] = []): void {
  parentPort?.postMessage(response, transferred);
}
