import { test } from "node:test";
import { testConformance, testRealStore } from "./support/conformance.ts";
import { MemoryRemote } from "./support/memory-remote.ts";
import { startDepositoStore } from "./support/real-stores.ts";

test("RemoteStore: in memory", (t) => testConformance(t, new MemoryRemote()));

test("RemoteStore: deposito server", async (t) => testRealStore(t, await startDepositoStore(t)));
