import assert from "node:assert/strict";
import { hash, randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import type { Config } from "../../../node/config/config.ts";
import { signRequest } from "../../api/s3/support/sign-request.ts";
import { InProcessServer, secrets } from "../../server/in-process-server.ts";
import { freePorts } from "../../support/free-ports.ts";

const key = { clientId: "the-chosen-id", secret: "a weak password" };

/** A whole node with a chosen key, which `restart` starts with other settings. */
async function startWithKey(t: TestContext, servesS3: boolean) {
  const node = await InProcessServer.configured(t, "n1");
  const [port = 0] = await freePorts(1);
  const withS3 = { nodes: [{ ...node.self, s3: { host: "127.0.0.1", port } }] };
  const restart = async (settings: Partial<Config>) => {
    await node.stop();
    await node.serve({}, settings).untilMembers(["n1"]);
  };
  await restart(servesS3 ? withS3 : {});
  const endpoints = [node.apiUrl];
  const owner = await DepositoClient.register({ endpoints });
  await new DepositoClient({ endpoints, ...owner }).addKey({
    can: "write",
    admin: true,
    keyId: key.clientId,
    secret: key.secret,
  });
  const isAcceptedByS3 = async () => {
    const headers = signRequest({ ...key, method: "GET", url: "/", port, nowMs: Date.now() });
    const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { ...headers, connection: "close" } });
    await response.arrayBuffer();
    return response.ok;
  };
  return { node, owner, withS3, restart, isAcceptedByS3, client: new DepositoClient({ endpoints, ...key }) };
}

/** The forms in which the start of a digest could be stored: a fingerprint has 8 bytes, a command id changes the 7th. */
function tracesOf(secret: string): readonly Buffer[] {
  const digests = ["md5", "sha1", "sha256", "sha512"].map((name) => hash(name, secret, "buffer").subarray(0, 6));
  const texts = digests.flatMap((digest) => [digest.toString("hex"), digest.toString("base64")]);
  return [...digests, ...[secret, btoa(`${key.clientId}:${secret}`), ...texts].map((text) => Buffer.from(text))];
}

test("Chosen secrets: neither the secret nor a fast hash of it is in the data directory, a log or a backup", async (t) => {
  const { node, owner, client, isAcceptedByS3 } = await startWithKey(t, true);
  await client.put("bucket/file", "text");
  await client.addKey({ can: "read", keyId: "twin", secret: key.secret });
  await client.removeKey("twin");
  await assert.rejects(client.rotateSecret({ key: randomUUID() }), { slug: "forbidden" });
  assert.ok(await isAcceptedByS3());
  const backup = Buffer.from(await (await node.request("GET", "/v1/cluster/backup")).arrayBuffer());
  await node.stop();
  const files = readdirSync(node.folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const onDisk = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))));
  for (const bytes of [onDisk, backup]) {
    const contains = (secret: string) => tracesOf(secret).some((trace) => bytes.includes(trace));
    assert.deepEqual([contains(owner.secret), contains(key.secret)], [true, false]);
  }
  assert.ok(!node.log.join("").includes(key.secret));
  const audit = readFileSync(join(node.folder, "audit.log"), "utf8");
  for (const change of ["add-key", "remove-key"])
    assert.match(audit, new RegExp(`"key":"${key.clientId}".*"change":"${change}","keyId":"twin"`));
});

test("Chosen secrets: S3 accepts them after a rotation of the cluster secret", async (t) => {
  const { node, withS3, restart, isAcceptedByS3 } = await startWithKey(t, true);
  const secret = "the next secret of the cluster";
  await restart({ ...withS3, secret, otherSecret: secrets.secret });
  await node.until("all is sealed again", async () => node.log.some((line) => line.includes("secret is sealed")));
  await restart({ ...withS3, secret });
  assert.ok(await isAcceptedByS3());
});

test("Chosen secrets: they outlive the cluster secret and need no S3, which learns them from their next use", async (t) => {
  const { node, withS3, restart, client, isAcceptedByS3 } = await startWithKey(t, false);
  for (const secret of [secrets.secret, "the secret of a restored cluster"]) {
    await restart({ ...withS3, secret });
    assert.equal(await isAcceptedByS3(), false);
    await client.account();
    await node.until("S3 accepts the key", isAcceptedByS3);
  }
});
