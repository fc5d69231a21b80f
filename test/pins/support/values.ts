/** Values that several formats contain. Each sets every optional field, so that each field's name is pinned. */
import type { BlobId, ClusterId, Incarnation } from "../../../node/base/ids.ts";
import type { Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Address, FileAttributes, MemberInfo } from "../../../node/catalog/model/types.ts";
import type { RefusedDeposit } from "../../../node/storage/incidents.ts";
import type { TargetState } from "../../../node/storage/notified-file.ts";
import type { UploadInfo, UploadResult } from "../../../node/storage/uploads/upload-record.ts";
import { ann, bob, id, n1, sha } from "../../catalog/support/fixture.ts";

export const clusterId = id<ClusterId>(7);
export const incarnation = id<Incarnation>(100);
export const blobId = id<BlobId>(50);
export const address: Address = { host: "node.test", port: 4101 };

export const member: MemberInfo = {
  id: n1,
  incarnation,
  role: "voter",
  isAutomatic: true,
  zone: "a",
  machine: "m1",
  api: { host: "node.test", port: 4001 },
  peer: address,
};

export const preconditions: Preconditions = { ifMatch: { type: "tags", tags: ['"t"'] }, ifNoneMatch: { type: "any" } };

export const attributes: FileAttributes = {
  s3Tag: "tag",
  checksum: { algorithm: "crc32", value: "c3Vt", of: "parts" },
  partSizes: [1, 2],
  partChecksums: "c3Vt",
  uploadId: "upload",
  cacheControl: "no-cache",
  contentDisposition: "inline",
  contentEncoding: "gzip",
  contentLanguage: "pt",
  expires: "0",
  metadata: { m: "1" },
  tags: { k: "v" },
  sourceModifiedAt: "2026-01-01T00:00:00.000Z",
  sourceMode: "0644",
  description: "text",
  isPublic: true,
  retention: { mode: "governance", until: 9 },
  isHeld: true,
};

export const uploadInfo: UploadInfo = {
  clientId: ann,
  owner: bob,
  name: parseFileName("b/c"),
  sizeBytes: 3,
  sha256: sha("abc"),
  contentType: "text/plain",
  replicas: 2,
  attributes,
  preconditions,
  key: "retry",
  metadata: "name Yi9j",
};

export const uploadResults: readonly UploadResult[] = [
  { type: "deposited", outcome: "created", version: 5, sha256: sha("abc") },
  { type: "deposited", outcome: "replaced", version: 5, sha256: sha("abc") },
  { type: "deposited", outcome: "replicas-changed", version: 5, sha256: sha("abc") },
  { type: "deposited", outcome: "unchanged", version: 5, sha256: sha("abc") },
  { type: "refused", code: "precondition-failed", detail: "why" },
];

export const refusedDeposit: RefusedDeposit = {
  clientId: ann,
  bucket: "b/",
  isRestricted: true,
  replicas: 2,
  sizeBytes: 3,
  partsBytes: 4,
  at: 1000,
};

export const targetState: TargetState = {
  name: "json-abcdef",
  version: 1,
  turn: 2,
  told: (["critical", "warning", "info"] as const).map((severity) => ({
    key: "key",
    code: "node-down",
    subject: "n2",
    severity,
    atMs: 1000,
    isOwed: true,
  })),
  failure: { count: 3, host: "target.test", message: "why" },
};
