import assert from "node:assert/strict";
import { test } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { ImportingServer } from "../support/importing-server.ts";
import { lacks, startRealMinio } from "../support/real-minio.ts";
import { root, type S3Port } from "../support/s3-port.ts";
import { secret } from "./system-volume.ts";

const statement = (Effect: string, actions: string, resources: string, Condition?: object) => ({
  Effect,
  Principal: { AWS: ["*"] },
  Action: actions.split(" ").map((action) => `s3:${action}`),
  Resource: resources.split(" ").map((resource) => `arn:aws:s3:::${resource}`),
  Condition,
});
const policies = {
  plain: [statement("Allow", "GetObject", "plain/*"), statement("Allow", "ListBucket GetBucketLocation", "plain")],
  open: [statement("Allow", "*", "open open/*"), statement("Deny", "*", "open/private/*")],
  closed: [statement("Deny", "*", "closed closed/*")],
  guarded: [
    statement("Allow", "GetObject PutObject", "guarded/*", { IpAddress: { "aws:SourceIp": "127.0.0.0/8" } }),
    statement("Deny", "GetObject DeleteObject", "guarded/private/*", { Bool: { "aws:SecureTransport": "false" } }),
  ],
};
const keys = ["file", "private/file"];
const callers = ["anonymous", "nobody", "reader", "writer", "of-writer", root.clientId];

/** Whether each caller may do each thing. The root key puts back what was deleted. */
async function allowed(s3: S3Port): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const bucket of Object.keys(policies))
    for (const clientId of callers) {
      const as = clientId === "anonymous" ? clientId : clientId === root.clientId ? root : { clientId, secret };
      const requests = keys.flatMap((key) => ["GET", "PUT", "DELETE"].map((method) => [method, `/${bucket}/${key}`]));
      for (const key of keys) await s3.call("PUT", `/${bucket}/${key}`);
      for (const [method = "", url = ""] of [["GET", `/${bucket}?list-type=2`], ...requests])
        if ((await s3.send(method, url, { as })).status < 300) lines.push(`${clientId} ${method} ${url}`);
    }
  return lines;
}

test("Import: a bucket policy allows and denies what it did in real MinIO, so nothing to signed requests", {
  skip: lacks("minio", "mc"),
}, async (t) => {
  const directory = temporaryFolder(t);
  const minio = await startRealMinio(t, [directory]);
  for (const [bucket, Statement] of Object.entries(policies)) {
    await minio.s3.call("PUT", `/${bucket}`);
    await minio.s3.call("PUT", `/${bucket}?policy`, { body: JSON.stringify({ Version: "2012-10-17", Statement }) });
  }
  for (const line of [
    ...["nobody", "reader", "writer"].map((name) => `user add minio ${name} ${secret}`),
    "policy attach minio readonly --user reader",
    "policy attach minio readwrite --user writer",
    `user svcacct add minio writer --access-key of-writer --secret-key ${secret}`,
  ])
    await minio.mc("admin", ...line.split(" "));
  const inMinio = await allowed(minio.s3);
  await minio.stop();

  const server = await ImportingServer.create(t, [directory]);

  assert.deepEqual(await server.serve(() => allowed(server.s3)), inMinio);
  assert.ok(inMinio.includes("anonymous GET /plain/file") && !inMinio.some((line) => line.startsWith("nobody")));
});
