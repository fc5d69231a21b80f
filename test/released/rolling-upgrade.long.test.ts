import assert from "node:assert/strict";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import type { Credentials } from "../../cli/local/cluster-api.ts";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { currentLevel } from "../../node/catalog/model/level.ts";
import { parseEvent } from "../simulator/checkers/events.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterOptions } from "../support/cluster-options.ts";
import { freePorts } from "../support/free-ports.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { upgradeConfig, upgradeUnderLoad } from "../support/rolling-upgrade.ts";
import { subscribeBucket } from "../support/subscribe-bucket.ts";
import { buildCandidate, buildRelease, type Release, skipWithout } from "./builds.ts";
import { S3Load, sendS3 } from "./s3-load.ts";

// The upgrade must raise the level, which the last release may have already.
const fromLevel = currentLevel - 1;
const release = `0.${fromLevel}.0` as Release;

/** Returns the URL of a webhook that adds the name of each event to `names`. */
async function startReceiver(names: Set<string>): Promise<string> {
  const receiver = createServer((request, response) => {
    const respond = (body: string) => {
      names.add(parseEvent(body).name);
      response.end();
    };
    text(request).then(respond, () => response.destroy());
  });
  return `http://127.0.0.1:${await listenOnFreePort(receiver)}/`;
}

async function encryptBucket(cluster: Cluster, owner: Credentials, bucket: string): Promise<void> {
  const rule =
    "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault>";
  const body = `<ServerSideEncryptionConfiguration><Rule>${rule}</Rule></ServerSideEncryptionConfiguration>`;
  await sendS3(cluster, "n1", owner, { method: "PUT", url: `/${bucket}?encryption=`, body });
}

async function addUser(cluster: Cluster, owner: Credentials): Promise<Credentials> {
  const statement = (Effect: string, folder: string) => ({
    Effect,
    Action: ["s3:GetObject", "s3:PutObject"],
    Resource: S3Load.buckets.map((bucket) => `arn:aws:s3:::${bucket}/${folder}*`),
  });
  const body = JSON.stringify({
    Version: "2012-10-17",
    Statement: [statement("Allow", ""), statement("Deny", "denied/")],
  });
  await sendS3(cluster, "n1", owner, { method: "PUT", url: "/minio/admin/v3/add-canned-policy?name=writer", body });
  const user = { name: "ana", password: "the password of ana", policies: ["writer"] };
  await new DepositoClient({ endpoints: [cluster.node("n1").api], ...owner }).addUser(user);
  return { clientId: user.name, secret: user.password };
}

const skip = skipWithout(release);

test(`Upgrade: three nodes of ${release} are replaced one by one, and no write or event is lost`, {
  skip,
}, async (t) => {
  const [older, candidate] = [buildRelease(release), buildCandidate()];
  const ports = await freePorts(3);
  const options: Partial<ClusterOptions> = {
    encryption: true,
    // Two replicas can be written while one of three nodes is down.
    config: { ...upgradeConfig, defaultReplicas: 2 },
    mapNodes: (nodes) => nodes.map((node, at) => ({ ...node, s3: { host: "127.0.0.1", port: ports[at] ?? 0 } })),
  };
  const cluster = await startCluster(t, options, async ({ members }) => {
    for (const member of members) member.install(older.command);
  });
  const client = await cluster.registerClient();
  const owner = client.credentials;
  const endpoints = [cluster.node("n1").api];
  const { webhooks } = new OperatorClient({ endpoints, adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN });
  const announced = new Set<string>();
  const { arn } = await webhooks.set("index", { url: await startReceiver(announced), clientId: owner.clientId });
  for (const bucket of S3Load.buckets) await subscribeBucket({ ...owner, port: ports[0] ?? 0 }, bucket, arn);
  await encryptBucket(cluster, owner, "encrypted");
  const load = new S3Load(cluster, await addUser(cluster, owner));

  await upgradeUnderLoad(t, {
    cluster,
    client,
    fromLevel,
    install: (member) => member.install(candidate.command),
    startOtherLoad: (coordinators) => load.start(coordinators),
  });

  const names = new Set(load.acknowledged.keys());
  t.diagnostic(`${names.size} S3 objects acknowledged`);
  for (const name of names) for (const { id } of cluster.members) await load.assertIntact(name, id);
  await cluster.eventually("the backlog is empty", async () => (await webhooks.list())[0]?.backlog === 0 || undefined);
  assert.deepEqual(announced, names);
});
