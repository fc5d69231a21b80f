import { test } from "node:test";
import { lacks } from "../support/needs.ts";
import { testRealStore } from "./support/conformance.ts";
import { testEndToEnd } from "./support/end-to-end.ts";
import { startLentStore, startMinioStore, startSeaweedStore } from "./support/real-stores.ts";

test("Remote: deposito lend", async (t) => testEndToEnd(t, await startLentStore(t)));

for (const [name, program, start] of [
  ["MinIO", "minio", startMinioStore],
  ["SeaweedFS", "weed", startSeaweedStore],
] as const)
  test(`Remote: ${name}`, { skip: lacks(program) }, async (t) => {
    const settings = await start(t);
    await testRealStore(t, settings);
    await testEndToEnd(t, settings);
  });
