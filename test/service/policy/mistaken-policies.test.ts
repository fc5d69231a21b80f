import assert from "node:assert/strict";
import { test } from "node:test";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 1 });
const { publications } = cluster.node(0).service;

/** Stores the policy as release 0.3 did, which opened the whole bucket, and returns whether strangers read and list. */
async function openedBy(bucket: string, fields: object): Promise<readonly (boolean | undefined)[]> {
  const [name, arn] = [bucket as PublicName, `arn:aws:s3:::${bucket}`];
  const Statement = [
    { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: `${arn}/*`, ...fields, Condition: undefined },
    { Effect: "Allow", Principal: "*", Action: "s3:ListBucket", Resource: arn, ...fields },
  ];
  const policy = JSON.stringify({ Version: "2012-10-17", Statement });
  await publications.set(cluster.grant, `${bucket}/`, { name, reads: ["*"], lists: [""], policy });
  const stranger = await publications.anonymousGrant(name);
  return [stranger?.may("get", `${bucket}/a`), stranger?.may("list", `${bucket}/`)];
}

test("Old bucket policies: one that was stored as more public than it says opens only what it says", async () => {
  assert.deepEqual(await openedBy("everyone", { Principal: { AWS: ["*"] } }), [true, true]);
  assert.deepEqual(await openedBy("nobody", { Principal: {} }), [false, false]);
  assert.deepEqual(await openedBy("service", { Principal: { Service: "cloudfront.amazonaws.com" } }), [false, false]);
  assert.deepEqual(await openedBy("star", { Condition: { StringEquals: { "s3:prefix": "*" } } }), [true, false]);
});
