/**
 * Pins the words that are stored as their position in a list. Replaying a released log misses most reorderings of such
 * a list: the command's number is decoded as another word, and that word is stored as the same number again.
 */
import { test } from "node:test";
import { logIndex, term } from "../../node/base/ids.ts";
import { encodeFields, type Fields } from "../../node/catalog/codec/fields.ts";
import { choice } from "../../node/catalog/codec/layouts.ts";
import { commandFields } from "../../node/catalog/commands/command-layouts.ts";
import { eventNames } from "../../node/catalog/events/event.ts";
import { ownerships, publicBlocks } from "../../node/catalog/folders/folder.ts";
import {
  addressings,
  markCauses,
  mirrorStates,
  type ObjectId,
  objectStates,
  type RemoteId,
  type RemoteReplica,
  remoteStates,
  standbyStates,
} from "../../node/catalog/model/remote-types.ts";
import { actions, permissions } from "../../node/catalog/model/rights.ts";
import {
  authorTypes,
  checksumAlgorithms,
  retentionModes,
  sealKinds,
  serverSealKinds,
} from "../../node/catalog/model/types.ts";
import { remoteReplicaField } from "../../node/catalog/remotes/remote-codec.ts";
import { encodeFile } from "../../node/catalog/tables/row-codec.ts";
import { encodeEntry } from "../../node/storage/log/entry-codec.ts";
import { ann, deposit, founding, id, nodes, TestCatalog } from "../catalog/support/fixture.ts";
import { Pins } from "./support/pins.ts";
import { attributes, blobId } from "./support/values.ts";

const pins = new Pins("numbers");

function pinNumbers<Word extends string>(name: string, list: readonly Word[], words: readonly NoInfer<Word>[]): void {
  pins.text(name, words.map(choice(list).write).join(" "));
}

test("Pins: the numbers of the words in commands and rows", () => {
  pinNumbers("actions", actions, ["list", "get", "add", "put", "delete", "lock", "bucket", "configure"]);
  pinNumbers("permissions", permissions, ["read", "add", "write"]);
  pinNumbers("checksums", checksumAlgorithms, ["crc32", "crc32c", "crc64nvme", "sha1", "sha256", "sha512", "md5"]);
  pinNumbers("retention modes", retentionModes, ["governance", "compliance"]);
  pinNumbers("authors", authorTypes, ["client", "root", "anonymous", "key", "user", "person", "link"]);
  pinNumbers("seals", sealKinds, ["s3", "kms", "customer"]);
  pinNumbers("server's seals", serverSealKinds, ["s3", "kms"]);
  pinNumbers("ownerships", ownerships, ["BucketOwnerEnforced", "BucketOwnerPreferred", "ObjectWriter"]);
  pinNumbers("blocks", publicBlocks, [
    "BlockPublicAcls",
    "IgnorePublicAcls",
    "BlockPublicPolicy",
    "RestrictPublicBuckets",
  ]);
  pinNumbers("addressings", addressings, ["path", "virtual-host"]);
  pinNumbers("causes of marks", markCauses, ["change", "loss", "take-over"]);
  pinNumbers("states of objects", objectStates, ["uploading", "stored", "deleting"]);
  pinNumbers("states of remotes", remoteStates, ["active", "draining", "lost"]);
  pinNumbers("states of standbys", standbyStates, ["following", "handing-over"]);
  pinNumbers("events", eventNames, [
    "ObjectCreated:Put",
    "ObjectCreated:Post",
    "ObjectCreated:Copy",
    "ObjectCreated:CompleteMultipartUpload",
    "ObjectCreated:PutTagging",
    "ObjectCreated:DeleteTagging",
    "ObjectCreated:PutRetention",
    "ObjectCreated:PutLegalHold",
    "ObjectRemoved:Delete",
    "ObjectRemoved:DeleteMarkerCreated",
  ]);
});

test("Pins: the row of a noncurrent version with every attribute", () => {
  const catalog = new TestCatalog({ ...founding(nodes(1)), level: 6 });
  const { record } = catalog.deposited(deposit("abc", 1, nodes(1)));
  const ended = { how: "removed", at: 2000 } as const;
  pins.bytes("file row", encodeFile({ ...record, blob: { ...record.blob, blobId }, attributes, ended }));
});

test("Pins: each kind of entry in the log's store", () => {
  const previous = { index: logIndex(8), term: term(2), chain: "ab".repeat(16) };
  for (const [at, kind] of (["noop", "command", "configuration"] as const).entries()) {
    const entry = { index: logIndex(9), term: term(3), kind, data: Buffer.from("x") };
    pins.bytes(`log entry ${at}`, encodeEntry(entry, previous).value);
  }
});

const hexOf = (fields: Fields) => Buffer.from(encodeFields(fields)).toString("hex");

test("Pins: the numbers of the words whose lists are private to their codecs", () => {
  const deposits = (["copy", "form"] as const).map((via) =>
    commandFields(deposit("abc", 1, nodes(1), { via, at: 1000 })),
  );
  pins.text("ways of a deposit", hexOf(deposits));

  const change = { type: "set-publication", clientId: ann, folder: "b/" } as const;
  const publications = (["reads", "writes"] as const).map((byPolicy) => commandFields({ ...change, byPolicy }));
  pins.text("publications by a policy", hexOf(publications));

  const stored = { id: 9 as RemoteId, location: { objectId: id<ObjectId>(3), offset: 4 } };
  const replicas: readonly RemoteReplica[] = [
    { id: stored.id, state: "missing", damaged: false },
    { ...stored, state: "present" },
    { ...stored, state: "leaving" },
    { ...stored, state: "missing", damaged: true },
    { ...stored, state: "leaving", damaged: true },
  ];
  pins.text("replicas on a remote", hexOf(replicas.map(remoteReplicaField.write)));
});

test("Pins: the numbers of the changes to a standby", () => {
  const changes = (["none", "following", "handing-over"] as const).map((standby) =>
    commandFields({ type: "set-remote", remoteId: 9 as RemoteId, standby }),
  );
  pins.text("changes to a standby", hexOf(changes));
});

test("Pins: the numbers of a mirror's states, requests and steps", () => {
  pinNumbers("states of mirrors", mirrorStates, ["active", "promoting", "switching", "emptying"]);

  const mirrorId = 9 as RemoteId;
  const requests = (["remove", "empty", "cancel", "switch-now"] as const).map((request) =>
    commandFields({ type: "set-mirror", mirrorId, request }),
  );
  pins.text("requests to a mirror", hexOf(requests));

  const steps = (["pause", "resume", "switch", "forget"] as const).map((step) =>
    commandFields({ type: "note-mirror", mirrorId, step }),
  );
  pins.text("steps of a mirror", hexOf(steps));
});
