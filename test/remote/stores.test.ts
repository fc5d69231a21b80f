import { test } from "node:test";
import { testConformance, testRealStore } from "./support/conformance.ts";
import { MemoryRemote } from "./support/memory-remote.ts";
import { startLentStore } from "./support/real-stores.ts";

test("RemoteStore: in memory", (t) => testConformance(t, new MemoryRemote()));

test("RemoteStore: deposito lend", async (t) => testRealStore(t, await startLentStore(t)));
