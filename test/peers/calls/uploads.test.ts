import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError, type ErrorCode } from "../../../node/base/errors.ts";
import { newClientId, newUploadId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { UploadHolder, UploadPart, UploadState } from "../../../node/storage/uploads/upload-holder.ts";
import type { UploadInfo } from "../../../node/storage/uploads/upload-record.ts";
import { bytesOf, failsWith, pair } from "../support/pair.ts";

const clientId = newClientId();
const uploadInfo: UploadInfo = {
  clientId,
  name: parseFileName("a/ö.txt"),
  sizeBytes: 10,
  sha256: undefined,
  contentType: "text/plain",
  replicas: undefined,
  preconditions: { ifMatch: undefined, ifNoneMatch: { type: "any" } },
  metadata: "name YQ==",
};

/** A peer that responds to upload calls with `state`, and records the requests. */
async function peer(state: Partial<UploadState> = {}) {
  const requests: unknown[] = [];
  const parts: (Pick<UploadPart, "offset" | "checksum"> & { readonly bytes: string })[] = [];
  const respond = (request: unknown): Promise<UploadState> => {
    requests.push(request);
    const known = { uploadId: "n2.x", sizeBytes: 10, offset: 4, metadata: "", expiresAt: 5, end: undefined };
    return Promise.resolve({ ...known, ...state });
  };
  const uploads: UploadHolder = {
    create: respond,
    status: respond,
    append: async (key, { offset, checksum, bytes }) => {
      let text = "";
      for await (const chunk of bytes) text += Buffer.from(chunk).toString();
      parts.push({ offset, checksum, bytes: text });
      return respond(key);
    },
    remove: async (key) => void (await respond(key)),
  };
  const { coordinator, holder } = await pair({ uploads });
  return {
    remote: coordinator.client().uploads(holder.id),
    key: { clientId, uploadId: newUploadId(holder.id) },
    requests,
    parts,
    uploads,
  };
}

test("Remote uploads: requests and responses arrive unchanged", async () => {
  const end = { type: "refused", code: "precondition-failed", detail: "it is there" } as const;
  const { remote, key, requests, parts } = await peer({ end });
  assert.deepEqual((await remote.create(uploadInfo)).end, end);
  assert.equal((await remote.status(key)).offset, 4);
  const checksum = { algorithm: "sha1", digest: "a+b/c=" } as const;
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield bytesOf("01");
    yield bytesOf("23");
  }
  assert.deepEqual((await remote.append(key, { offset: 3, checksum, bytes: bytes() })).end, end);
  await remote.remove(key);
  assert.deepEqual(requests, [uploadInfo, key, key, key]);
  assert.deepEqual(parts, [{ offset: 3, checksum, bytes: "0123" }]);
});

test("Remote uploads: a body that breaks off fails the append on both nodes, after the bytes that arrived", async () => {
  const { remote, key, uploads } = await peer();
  const [arrived, ended] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()];
  const consume = async ({ bytes }: UploadPart) => {
    for await (const chunk of bytes) arrived.resolve(Buffer.from(chunk).toString());
  };
  const append: UploadHolder["append"] = async (_key, part) => {
    ended.resolve(assert.rejects(consume(part), failsWith("peer-unreachable")));
    await ended.promise;
    return await uploads.status(key);
  };
  Object.assign(uploads, { append });
  const reason = new Error("the client went away");
  async function* body(): AsyncGenerator<Uint8Array> {
    yield bytesOf("01");
    assert.equal(await arrived.promise, "01");
    throw reason;
  }
  await assert.rejects(remote.append(key, { offset: 0, checksum: undefined, bytes: body() }), reason);
  await ended.promise;
});

const codes: readonly ErrorCode[] = ["upload-not-found", "upload-conflict", "checksum-mismatch", "not-enough-space"];
for (const code of [...codes, "too-many-requests", "invalid-header", "size-mismatch"] as const) {
  test(`Remote uploads: ${code} is passed on to the caller`, async () => {
    const { remote, key, uploads } = await peer();
    Object.assign(uploads, { status: () => Promise.reject(new DepositoError(code, "why")) });
    await assert.rejects(remote.status(key), failsWith(code));
  });
}

test("Remote uploads: a client error keeps its message, as if it had occurred locally", async () => {
  const { remote, key, uploads } = await peer();
  const wrong = new DepositoError("checksum-mismatch", "the part has another checksum");
  Object.assign(uploads, { status: () => Promise.reject(wrong) });
  await assert.rejects(remote.status(key), { message: "the part has another checksum" });
});
