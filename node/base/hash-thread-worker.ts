// The other side of `hash-thread.ts`: hashes what stands in the shared memory, in the order of the messages.
import { parentPort, workerData } from "node:worker_threads";
import { RunningDigests } from "./digests.ts";
import type { Answer, Order } from "./hash-thread.ts";

const memory = new Uint8Array(workerData as SharedArrayBuffer);
const bodies = new Map<number, RunningDigests>();

parentPort?.on("message", (order: Order) => {
  const { body } = order;
  switch (order.type) {
    case "begin":
      return void bodies.set(body, new RunningDigests(order.algorithms));
    case "add":
      bodies.get(body)?.update(memory.subarray(order.start, order.end));
      return answer({ type: "free", start: order.start });
    case "digest":
      return answer({ type: "digest", body, digests: bodies.get(body)?.digests() ?? {} });
    case "drop":
      return void bodies.delete(body);
  }
});

function answer(given: Answer): void {
  parentPort?.postMessage(given);
}
