import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import type { UploadId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { type SecretFingerprint, secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { grantOf } from "../../support/grants.ts";
import { chunksOf, InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });
afterEach(() => {
  for (const { replication } of cluster.nodes) replication.intercept = (_, propose) => propose();
});

function currentFingerprint(): SecretFingerprint {
  const client = readClient(cluster.node(0).replication.catalog, cluster.client);
  assert.ok(client);
  return secretFingerprint(client.secretHash);
}

/** Returns the current secret's fingerprint, and rotates that secret while the next command is being proposed. */
function rotateDuringProposal(): SecretFingerprint {
  const fingerprint = currentFingerprint();
  const { replication } = cluster.node(0);
  replication.intercept = async (_, propose) => {
    replication.intercept = (_command, next) => next();
    await cluster.node(1).service.rotateSecret(cluster.grant);
    return propose();
  };
  return fingerprint;
}

function grantRotatedDuringProposal(): Grant {
  return grantOf(cluster.node(0).replication.catalog, cluster.client, rotateDuringProposal());
}

const name = parseFileName("file");
// The same error as for wrong credentials: the client exists, and must not be advised to register again.
const refused = { code: "unauthenticated", message: "give the id and the secret of a registered client" };

test("Secrets: the log refuses a change whose secret was replaced before the change was committed", async () => {
  const { service } = cluster.node(0);
  await cluster.deposit(0, name, someBytes(10));
  const { blob } = await service.record(cluster.grant, name);
  await assert.rejects(cluster.deposit(0, name, someBytes(20), { grant: grantRotatedDuringProposal() }), refused);
  const edit = { name, metadata: { replicas: 3 }, preconditions: noPreconditions };
  await assert.rejects(service.edit({ ...edit, grant: grantRotatedDuringProposal() }), refused);
  await assert.rejects(service.remove(name, { ...noPreconditions, grant: grantRotatedDuringProposal() }), refused);
  assert.deepEqual((await service.record(cluster.grant, name)).blob, blob);
});

test("Secrets: an upload whose last byte was sent with a replaced secret resumes with the new secret, on any node", async () => {
  const bytes = someBytes(100);
  const uploads = cluster.uploadsAt(1);
  const info = { clientId: cluster.client, name: parseFileName("parts"), sizeBytes: bytes.length, metadata: "" };
  const settings = { sha256: undefined, contentType: undefined, replicas: undefined, preconditions: noPreconditions };
  const { uploadId } = await cluster.uploadsAt(0).create({ ...info, ...settings });
  const key = { clientId: cluster.client, uploadId: uploadId as UploadId };
  const part = { offset: 0, checksum: undefined, bytes: chunksOf(bytes), provenBy: rotateDuringProposal() };
  await assert.rejects(uploads.append(key, part), refused);
  const { offset } = await uploads.status(key);
  const rest = { offset, checksum: undefined, bytes: chunksOf(bytes.subarray(offset)) };
  const { end } = await uploads.append(key, { ...rest, provenBy: currentFingerprint() });
  assert.equal(end?.type, "deposited");
});
