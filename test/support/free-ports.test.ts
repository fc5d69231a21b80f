import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { freePorts } from "./free-ports.ts";

test("Free ports: two concurrent callers get different ports, although nothing listens on them yet", async () => {
  const mine = await freePorts(60);
  // A worker loads the module again and has the same pid, so it starts at the same block as this thread.
  const source = `import { parentPort } from "node:worker_threads";
    import { freePorts } from ${JSON.stringify(new URL("free-ports.ts", import.meta.url).href)};
    parentPort.postMessage(await freePorts(60));`;
  const other = new Worker(new URL(`data:text/javascript,${encodeURIComponent(source)}`));
  const [theirs] = (await once(other, "message")) as [number[]];
  await other.terminate();

  assert.equal(new Set([...mine, ...theirs]).size, 120);
});
