import assert from "node:assert/strict";
import { test } from "node:test";
import { S3Store } from "../../../node/remote/s3/s3-store.ts";
import { enableVersioning, startLentStore, startMinioStore } from "../../remote/support/real-stores.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { lacks } from "../../support/needs.ts";

const offsite = {
  name: "offsite",
  url: "http://store.test",
  bucket: "bucket",
  prefix: "",
  credentials: { accessKeyId: "the-key-id", secretAccessKey: "the-secret" },
};

test("Trial: a lent disk that is smaller than the largest request passes", async (t) => {
  const settings = await startLentStore(t, "1MiB");
  const cluster = await InProcessCluster.start({ nodes: 1, remoteStore: () => new S3Store(settings) });
  const { remotes } = cluster.node(0).service;
  assert.equal((await remotes.add(offsite)).keepsVersions, false);
});

test("Trial: MinIO passes, and is reported once its bucket keeps versions", { skip: lacks("minio") }, async (t) => {
  const settings = await startMinioStore(t);
  const cluster = await InProcessCluster.start({
    nodes: 1,
    remoteStore: ({ prefix }) => new S3Store({ ...settings, prefix }),
  });
  const { remotes } = cluster.node(0).service;
  const add = (name: string) => remotes.add({ ...offsite, name, prefix: `${name}/` });
  assert.equal((await add("plain")).keepsVersions, false);
  await enableVersioning(settings);
  assert.equal((await add("versioned")).keepsVersions, true);
});
