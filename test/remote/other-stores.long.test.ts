import { test } from "node:test";
import { testRealStore } from "./support/conformance.ts";
import { lacks, startMinioStore, startSeaweedStore } from "./support/real-stores.ts";

test("RemoteStore: MinIO", { skip: lacks("minio") }, async (t) => testRealStore(t, await startMinioStore(t)));

test("RemoteStore: SeaweedFS", { skip: lacks("weed") }, async (t) => testRealStore(t, await startSeaweedStore(t)));
