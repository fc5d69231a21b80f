/** Request helpers and XML documents for the bucket tests. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { targetNameAttributes, uploadName } from "../../../../node/catalog/model/multipart-names.ts";
import type { Permission } from "../../../../node/catalog/model/rights.ts";
import { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { HttpClient } from "./http-client.ts";
import { elements } from "./responses.ts";
import { S3Client, type S3RequestOptions } from "./s3-client.ts";

export const publicRead = { "x-amz-acl": "public-read" };

export const documents = {
  tagging: "<Tagging><TagSet><Tag><Key>team</Key><Value>red</Value></Tag></TagSet></Tagging>",
  cors: "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://a.example</AllowedOrigin></CORSRule></CORSConfiguration>",
  publicAccessBlock:
    "<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>",
  ownershipControls:
    "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>",
  lifecycle: lifecycle("<Expiration><Days>3</Days></Expiration>"),
  website: "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>",
} as const;

export function lifecycle(action: string): string {
  const rule = `<ID>one</ID><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter>${action}`;
  return `<LifecycleConfiguration><Rule>${rule}</Rule></LifecycleConfiguration>`;
}

export function versioning(status: "Enabled" | "Suspended"): string {
  return `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
}

/** Starts a cluster that serves both APIs on its first node. */
export async function openBuckets(level?: number, nodes = 1) {
  const cluster = await InProcessCluster.start({ nodes, clusterSecret: "the secret", ...(level && { level }) });
  const [s3, api] = [await S3Client.open(cluster, 0), await HttpClient.open(cluster, 0)];
  const { service, replication } = cluster.node(0);
  const status = async (method: string, path: string, options?: S3RequestOptions) =>
    (await s3.request(method, path, options)).status;
  return {
    cluster,
    service,
    replication,
    s3,
    api,
    status,
    /** Sends a request and asserts that it succeeds. */
    async requestOk(method: string, path: string, options?: S3RequestOptions) {
      const response = await s3.request(method, path, options);
      assert.ok(response.status < 300, `${method} ${path}: ${response.status} ${response.text}`);
      return response;
    },
    /** Stores an upload as releases before level 6 did, and returns its id. */
    async beginUnsorted(bucket: string, key: string, replicas?: number) {
      const [id, target] = [randomBytes(11).toString("hex"), `${bucket}/${key}`];
      const bytes = Buffer.from(JSON.stringify({ bucket, key, startedAt: cluster.clock.wallMs(), replicas }));
      const metadata = { replicas, attributes: targetNameAttributes(target) };
      await cluster.deposit(0, target, bytes, { name: uploadName({ id, target }), ...metadata });
      return id;
    },
    async anonymousStatus(path: string) {
      const sent = request({ host: "127.0.0.1", port: s3.port, path, agent: false }).end();
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      return response.resume().statusCode;
    },
    async key(can: Permission, folder = "") {
      const { key, secret } = await service.addKey(cluster.grant, {
        label: undefined,
        can,
        folder,
        endsAt: undefined,
        isAdmin: can === "write" && !folder,
      });
      return { clientId: key.keyId, secret };
    },
    listBuckets: async () => elements((await s3.request("GET", "/")).text, "Name"),
    /** Returns the names in `documents` that are set on the bucket. */
    async settings(bucket: string) {
      const found: string[] = [];
      for (const name of Object.keys(documents))
        if ((await status("GET", `/${bucket}?${name}`)) === 200) found.push(name);
      return found;
    },
  };
}

export type Buckets = Awaited<ReturnType<typeof openBuckets>>;
