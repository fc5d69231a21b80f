import assert from "node:assert/strict";
import { test } from "node:test";
import type { UploadId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster" });
const { service } = cluster.node(0);
const { grant: root } = await service.ensureRootKey(undefined);

async function signIn(policyNames: readonly string[]) {
  const person = { issuer: "https://id.example", subject: "ana", claims: {}, policyNames };
  const grant = await service.users.signInExternal({ ...person, untilMs: cluster.clock.wallMs() + 3_600_000 });
  const session = { clientId: grant.publicId, fingerprint: grant.sessionFingerprint, limits: { policyNames } };
  return () => service.authenticate(session);
}

test("Uploads: a session's upload does not end with the rights of a later sign-in", async () => {
  const guess = Buffer.from("the content");
  await cluster.deposit(0, "a/secret", guess, { grant: root, replicas: 1 });
  const unset = { sha256: undefined, contentType: undefined, replicas: undefined };
  const info = { ...unset, name: parseFileName("a/secret"), preconditions: noPreconditions, metadata: "" };
  const weak = await signIn(["writeonly"]);
  const { uploadId } = await service.uploads.create(await weak(), { ...info, sizeBytes: guess.length });
  await signIn(["readwrite"]);

  // A caller who may read would be told that the file is unchanged.
  const part = { offset: 0, checksum: undefined, bytes: ReadableStream.from([guess]) };
  await assert.rejects(service.uploads.append(await weak(), uploadId as UploadId, part), /sign in again/);
  await assert.rejects(service.uploads.create(await weak(), { ...info, sizeBytes: 0 }), /sign in again/);
});

test("Sessions: one makes no key once a later sign-in lacks its policy with a Deny", async () => {
  const Statement = { Effect: "Deny", Action: "s3:GetObject", Resource: "*" };
  await service.policies.set(root, { name: "blind", document: JSON.stringify({ Statement }) });
  const weak = await signIn(["readwrite", "blind"]);
  await signIn(["readwrite"]);
  const key = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  await assert.rejects(service.addKey(await weak(), key), /sign in again/);
});

test("Uploads: a running append ends when a later sign-in gives more than its session has", async () => {
  const unset = { sha256: undefined, contentType: undefined, replicas: undefined };
  const info = { ...unset, name: parseFileName("a/running"), preconditions: noPreconditions, metadata: "" };
  const weak = await signIn(["writeonly"]);
  const { uploadId } = await service.uploads.create(await weak(), { ...info, sizeBytes: 2 });
  const grant = await weak();
  const part = { offset: 0, checksum: undefined, bytes: ReadableStream.from([Buffer.from("a")]) };
  await service.uploads.append(grant, uploadId as UploadId, part);
  await signIn(["writeonly"]);
  assert.equal(service.isValid(grant), true);
  await signIn(["readwrite"]);
  assert.equal(service.isValid(grant), false);
});
