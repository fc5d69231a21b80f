import assert from "node:assert/strict";
import { test } from "node:test";
import type { UploadId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 2, clusterSecret: "the secret of the cluster" });
const { service } = cluster.node(0);
const { grant: root } = await service.ensureRootKey(undefined);

async function signIn(policyNames: readonly string[], through = service) {
  const person = { issuer: "https://id.example", subject: "ana", claims: {}, policyNames };
  const grant = await through.users.signInExternal({ ...person, untilMs: cluster.clock.wallMs() + 3_600_000 });
  const session = { clientId: grant.publicId, fingerprint: grant.sessionFingerprint, limits: { policyNames } };
  return () => through.authenticate(session);
}

const unset = { sha256: undefined, contentType: undefined, replicas: undefined };
const infoOf = (name: string, sizeBytes: number) => ({
  ...unset,
  name: parseFileName(name),
  preconditions: noPreconditions,
  metadata: "",
  sizeBytes,
});
const partOf = (text: string) => ({ offset: 0, checksum: undefined, bytes: ReadableStream.from([Buffer.from(text)]) });

test("Uploads: after a later sign-in with more rights, a session uploads with its own, through any node", async () => {
  const weak = await signIn(["writeonly"]);
  const strong = await signIn(["readwrite"]);
  for (const [index, text] of [
    [0, ""],
    [0, "here"],
    [1, "forwarded"],
  ] as const) {
    const upload = async (session: typeof weak) => {
      const created = await service.uploads.create(await session(), infoOf(`a/secret-${text}`, text.length));
      const { uploads } = cluster.node(index).service;
      const { end } =
        text === "" ? created : await uploads.append(await session(), created.uploadId as UploadId, partOf(text));
      return end?.type === "deposited" ? end.outcome : end;
    };
    // Only a caller who may read is told that the file already had these bytes.
    assert.deepEqual(
      [await upload(strong), await upload(strong), await upload(weak)],
      ["created", "unchanged", "replaced"],
    );
  }
});

test("Sessions: one makes no key once a later sign-in lacks its policy with a Deny", async () => {
  const Statement = { Effect: "Deny", Action: "s3:GetObject", Resource: "*" };
  await service.policies.set(root, { name: "blind", document: JSON.stringify({ Statement }) });
  const weak = await signIn(["readwrite", "blind"]);
  await signIn(["readwrite"]);
  const key = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  await assert.rejects(service.addKey(await weak(), key), /sign in again/);
});

test("Uploads: a running append outlasts a gained right, and ends with a lost one", async () => {
  const weak = await signIn(["writeonly"]);
  const { uploadId } = await service.uploads.create(await weak(), infoOf("a/running", 2));
  const grant = await weak();
  await service.uploads.append(grant, uploadId as UploadId, partOf("a"));
  await signIn(["readwrite"]);
  assert.equal(service.isValid(grant), true);
  await signIn(["readonly"]);
  assert.equal(service.isValid(grant), false);
});
