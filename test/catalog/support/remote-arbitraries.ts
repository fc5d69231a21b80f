/** Arbitrary commands about remotes, for the tests of the codec. */

import * as fc from "fast-check";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { RemoteId, SavedCopy } from "../../../node/catalog/model/remote-types.ts";

const integer = fc.maxSafeNat();
const text = fc.string();
const uuid = fc.uuid({ version: 4 });
const sealed = fc.uint8Array().map((bytes) => Buffer.from(bytes));
const addressing = fc.constantFrom("path", "virtual-host");
const storesResponse = fc.constant(true);
const remoteId = fc.integer({ min: 1 }).map((id) => id as RemoteId);

type Shape = Record<string, fc.Arbitrary<unknown>>;

const orUndefined = (value: fc.Arbitrary<unknown>) => fc.option(value, { nil: undefined });
const few = (value: fc.Arbitrary<unknown>) => fc.array(value, { maxLength: 3 });
const record = (required: Shape, optional: Shape = {}) =>
  fc.record({ ...required, ...optional }, { requiredKeys: Object.keys(required), noNullPrototype: true });
const command = (type: Command["type"], required: Shape, optional?: Shape) =>
  record({ type: fc.constant(type), ...required }, optional) as fc.Arbitrary<unknown> as fc.Arbitrary<Command>;

const settings = {
  maxBytesPerSecond: integer,
  scrubRequestsPerDay: integer,
  scrubBytesPerDay: integer,
  backupEveryMs: integer,
  keepBackups: integer,
};
const address = { url: text, bucket: text, prefix: text, region: text };
const secrets = { sealedCredentials: sealed, sealedKeys: sealed, keyCheck: text };
const place = record({
  name: text,
  ...address,
  sealedCredentials: sealed,
  addressing: orUndefined(addressing),
  caCertificate: orUndefined(text),
});
const mirrorSettings = record({ maxBytesPerSecond: integer, copyEveryMs: integer, warnAfterMs: integer });
const checkedBlobs = few(record({ blobId: uuid, objectId: uuid }));

export const anyRemoteRule: fc.Arbitrary<RemoteId | "none"> = fc.oneof(remoteId, fc.constant("none" as const));

export const anySavedCopy = record({
  remoteId,
  objectId: uuid,
  offset: integer,
  sealedId: uuid,
  sealedBytes: integer,
}) as fc.Arbitrary<unknown> as fc.Arbitrary<SavedCopy>;

export const remoteCommands: readonly fc.Arbitrary<Command>[] = [
  command(
    "add-remote",
    {
      remote: record({
        name: text,
        ...address,
        ...secrets,
        addressing: orUndefined(addressing),
        caCertificate: orUndefined(text),
        takeOverFrom: orUndefined(uuid),
        settings: record(settings),
      }),
    },
    {
      storesResponse,
      isBackup: fc.constant(true),
      historyMs: integer,
      isStandby: fc.constant(true),
      isProtected: fc.constant(true),
    },
  ),
  command(
    "set-remote",
    { remoteId },
    {
      ...address,
      ...secrets,
      storesResponse,
      addressing,
      seen: integer,
      historyMs: integer,
      isProtected: fc.boolean(),
      isDetaching: fc.constant(true),
      acknowledgesLoss: fc.constant(true),
      at: integer,
      standby: fc.constantFrom("none", "following", "handing-over"),
      caCertificate: text,
      takeOverFrom: uuid,
      settings: record({}, settings),
      state: fc.constantFrom("active", "draining"),
    },
  ),
  command("forget-remote", { remoteId, acceptLoss: fc.boolean() }, { storesResponse, at: integer }),
  command("assign-remote", { blobIds: few(uuid) }, { folders: few(record({ clientId: uuid, folder: text })) }),
  command("finish-remote-scan", { dueSince: integer }),
  command(
    "begin-object",
    { remoteId, objectId: uuid, keyNumber: integer, at: integer },
    { uploadId: text, blobId: uuid },
  ),
  command("finish-object", {
    remoteId,
    objectId: uuid,
    sizeBytes: integer,
    entries: few(record({ blobId: uuid, offset: integer, from: orUndefined(uuid) })),
    at: integer,
  }),
  command("report-remote", { remoteId, lost: checkedBlobs, verified: few(uuid), at: integer }, { found: checkedBlobs }),
  command("release-remote", { remoteId, blobIds: few(uuid), at: integer }),
  command("retire-objects", { remoteId, objectIds: few(uuid) }),
  command("forget-objects", { remoteId, objectIds: few(uuid) }),
  command(
    "note-backup",
    { remoteId },
    {
      begin: record({ id: text, at: integer }),
      finish: record({ id: text, sizeBytes: integer, fingerprint: orUndefined(text) }),
      expire: few(text),
      waitedUntil: integer,
      damaged: text,
      plan: record({ reused: few(uuid), created: few(uuid), isAwaited: fc.boolean() }),
      summary: record({
        isPoint: fc.boolean(),
        files: integer,
        missingFiles: integer,
        keyNames: few(text),
        keyFingerprints: orUndefined(few(text)),
        hasGaps: orUndefined(fc.boolean()),
      }),
      run: record({ lastIndex: integer, objectIds: few(uuid), sizeBytes: integer }),
      late: record({ backupId: text, objects: few(record({ remoteId, objectId: uuid })) }),
      givenUp: text,
      lostObject: uuid,
      checked: record({ objectId: uuid, damagedIn: few(text), intactIn: few(text) }),
      agedByMs: integer,
      inventoriedSince: integer,
      read: record({ id: text, at: integer }),
      contents: record({
        backupId: text,
        previousAt: integer,
        isTruncated: fc.boolean(),
        scopes: few(
          record({
            scope: text,
            saved: few(record({ remoteId, files: integer })),
            excluded: integer,
            waiting: integer,
            waitingSince: orUndefined(integer),
            damaged: integer,
            missingVersions: integer,
          }),
        ),
      }),
    },
  ),
  command("mark-remote", {
    remoteId,
    mark: record({ name: text, previous: orUndefined(text), clusterId: uuid }),
    after: orUndefined(text),
    cause: fc.constantFrom("change", "loss", "take-over"),
  }),
  command("note-unknown", {
    remoteId,
    since: integer,
    unknown: record({ objects: integer, bytes: integer, backups: integer }),
  }),
  command(
    "note-owner",
    { remoteId, isForeign: fc.boolean() },
    { provenInTerm: integer, isContested: fc.constant(true) },
  ),
  command("add-mirror", { place, settings: mirrorSettings, at: integer }, { storesResponse }),
  command(
    "set-mirror",
    { mirrorId: remoteId },
    {
      storesResponse,
      seen: integer,
      place,
      settings: mirrorSettings,
      promotion: record({
        at: integer,
        isStandby: fc.boolean(),
        backupEveryMs: integer,
        formerSettings: mirrorSettings,
      }),
      request: fc.constantFrom("remove", "empty", "cancel", "switch-now"),
    },
  ),
  command(
    "note-mirror",
    { mirrorId: remoteId },
    {
      isClaimed: fc.constant(true),
      hasLoss: fc.constant(true),
      isArchived: fc.boolean(),
      begun: few(text),
      copied: few(text),
      deleted: few(text),
      unknownBackups: integer,
      damagedObject: uuid,
      damagedCover: text,
      rechecked: integer,
      step: fc.constantFrom("pause", "resume", "switch", "forget"),
    },
  ),
  command("note-scrub", { remoteId, position: record({ objectId: uuid, slices: integer, since: integer }) }),
];
