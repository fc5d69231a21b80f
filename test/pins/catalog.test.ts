/** Pins the JSON, names and derived ids inside the catalog. `catalog/released-log.test.ts` pins its rows and commands. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type BackupId, version } from "../../node/base/ids.ts";
import type { CommandOf } from "../../node/catalog/commands/command-types.ts";
import { markerFields } from "../../node/catalog/folders/legacy-folders.ts";
import * as uploads from "../../node/catalog/model/multipart-names.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { personIdOf } from "../../node/catalog/model/people.ts";
import type { RemoteId } from "../../node/catalog/model/remote-types.ts";
import { scopeOf } from "../../node/catalog/remotes/backup-contents.ts";
import { decodeAccessKey, encodeAccessKey } from "../../node/catalog/tables/access-keys.ts";
import { entryTypes, newEventId } from "../../node/catalog/versions/history-entries.ts";
import { createFounding } from "../../node/consensus/membership/founding.ts";
import { decodeConfiguration, encodeConfiguration } from "../../node/raft/configuration.ts";
import { lifecycleDocument } from "../../node/s3-format/lifecycle/document.ts";
import { parseLifecycleRules } from "../../node/s3-format/lifecycle/parse-rules.ts";
import { parseXml } from "../../node/s3-format/xml/reader.ts";
import { parseConfiguration } from "../../node/service/folders/lifecycle/configuration.ts";
import { dayMs, withConfiguration } from "../../node/service/folders/lifecycle/folder-rules.ts";
import { type ClientUploads, findUpload, type Upload, writeUpload } from "../../node/service/multipart/upload-store.ts";
import type { DepositRequest } from "../../node/service/request/file-requests.ts";
import { addKey, ann, bob, n1, n2, n3, n4 } from "../catalog/support/fixture.ts";
import { grantTo } from "../support/grants.ts";
import { lifecycleXml } from "./support/lifecycle-xml.ts";
import { Pins } from "./support/pins.ts";
import { attributes, member, preconditions } from "./support/values.ts";

const pins = new Pins("catalog");

test("Pins: a bucket's lifecycle configuration", () => {
  const classes = {
    domains: [],
    storageClasses: {},
    remotes: [{ id: 9 as RemoteId, name: "far", state: "active" as const }],
  };
  const rules = parseLifecycleRules(parseXml(lifecycleXml, lifecycleDocument), "b/", classes);
  const rows = withConfiguration([], "b/", { rules, leastSize: "all_storage_classes_128K" });
  const lifecycle = pins.text("lifecycle", rows.find(({ folder }) => folder === "b/")?.lifecycle ?? "");

  const read = parseConfiguration({ lifecycle });
  assert.deepEqual([read?.leastSize, read?.remoteFolders], ["all_storage_classes_128K", ["b/logs/"]]);
  assert.deepEqual(read?.rules, JSON.parse(JSON.stringify(rules)));
  assert.equal(read?.rules[0]?.effect?.s3VersionsMs, 7 * dayMs);
});

test("Pins: the file of an unfinished multipart upload", async () => {
  const upload: Upload = {
    bucket: "b",
    key: "c",
    startedAt: 1000,
    replicas: 2,
    contentType: "text/plain",
    attributes,
    preconditions,
    checksum: { algorithm: "crc64nvme", of: "bytes" },
    encryption: { kind: "kms", keyId: "0123456789abcdef" },
  };
  const record = { name: "", contentType: "", blob: { sizeBytes: 0 } };
  let stored = "";
  const service = {
    multipart: { sortsUploads: () => true },
    rules: { maxReplicasOf: () => ({ total: 3, onNodes: 3 }) },
    async deposit({ body }: DepositRequest) {
      stored = pins.text("multipart upload", Buffer.concat(await Array.fromAsync(body)).toString());
      return { record };
    },
    retrieve: async () => ({ record, readCached: () => Buffer.from(stored) }),
  };
  const client = { service, context: { grant: grantTo({ clientId: ann }) } } as unknown as ClientUploads;

  const id = await writeUpload(client, "u".repeat(22), upload);

  assert.deepEqual(await findUpload(client, { id, target: "b/c" }), { ...upload, record, target: "b/c" });
});

test("Pins: the names and metadata of the hidden files of multipart uploads", () => {
  const ids = ["u".repeat(22), uploads.sortedUploadId("u".repeat(22), 1000)];
  const files = ids.map((id) => uploads.uploadName({ id, target: "b/c" }));
  pins.text("multipart names", JSON.stringify([...files, ...files.map((name) => uploads.partName(name, 2))]));
  const open = { attributes: uploads.targetNameAttributes("b/c") };
  const ended = [uploads.withUploadOutcome(open, "completed"), uploads.withUploadOutcome(open, "aborted")];
  pins.text("multipart outcomes", JSON.stringify(ended.map(({ metadata }) => metadata)));
});

test("Pins: the metadata keys of a bucket's marker file at level 3", () => {
  const { cors, ownership, blocks, isSuspended } = markerFields;
  pins.text("marker keys", [cors, ownership, blocks, isSuspended].join(" "));
});

test("Pins: a Raft configuration", () => {
  const configuration = { voters: [n1], outgoing: [n2], learners: [n3], learnersNext: [n4] };
  const stored = pins.text("configuration", Buffer.from(encodeConfiguration(configuration)).toString());
  assert.deepEqual(decodeConfiguration(Buffer.from(stored)), configuration);
});

test("Pins: the derived ids of clusters, people and history entries", () => {
  const members = [member, { ...member, id: n2, role: "storage" as const }];
  pins.text("founded cluster", createFounding("test", members, undefined, 6).clusterId);
  pins.text("restored cluster", createFounding("test", members, "ab".repeat(16) as BackupId, 6).clusterId);
  pins.text("person", personIdOf({ issuer: "https://provider.test", subject: "ana" }));
  const ids = entryTypes
    .slice(0, 3)
    .map((type) => newEventId(ann, parseFileName("b/c"), { type, position: version(5) }));
  pins.text("history entries", ids.join(" "));
});

test("Pins: the scopes by which a backup's contents are counted", () => {
  pins.text("backup scopes", JSON.stringify([scopeOf(), scopeOf(ann), scopeOf(ann, "b/")]));
});

test("Pins: the row of a link to a folder", () => {
  const { type: _, at, ...added } = addKey(bob, { parent: ann, endsAt: 2 }) as CommandOf<"add-key">;
  for (const link of [
    { kind: "view", folder: "b/", limitBytes: undefined },
    { kind: "upload", folder: "b/", limitBytes: 5000 },
  ] as const) {
    const row = pins.bytes(
      `${link.kind} link`,
      encodeAccessKey({ ...added, createdAt: at, link, receivedBytes: 4096 }),
    );
    const read = decodeAccessKey(bob, row);
    assert.deepEqual([read.link, read.receivedBytes], [link, 4096]);
  }
});
