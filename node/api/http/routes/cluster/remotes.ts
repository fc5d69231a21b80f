/**
 * HTTP routes with which operators add, list, change, verify and remove remotes, and clients list their names.
 * `mirrors.ts` shares the exported helpers, in whose names a *store* is a remote or a mirror.
 */

import { X509Certificate } from "node:crypto";
import { z } from "zod";
import { readProviderAddress } from "../../../../../client/base/provider-address.ts";
import {
  formatRemoteAddress,
  parseRemoteAddress,
  type RemoteAddress,
} from "../../../../../client/base/remote-address.ts";
import {
  type AddedRemote,
  type AddRemoteRequest,
  addedRemote,
  addRemoteRequest,
  backupList,
  backupSelection,
  type ChangedRemote,
  changedRemote,
  type PruningPage,
  type RemoteBackup,
  type RemoteEdit,
  type RemoteJson,
  type RemoteRemoval,
  remoteBackup,
  remoteEdit,
  remoteEntry,
  remoteList,
  remoteNames,
  remotePruningPage,
  remoteRemoval,
  remoteVerificationPage,
  type VerificationPage,
} from "../../../../../client/wire/remotes.ts";
import { editQuery, flag } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type {
  AddedStore,
  ConnectionChange,
  NewRemote,
  RemoteOperations,
  RemoteSummary,
  SettingsChange,
} from "../../../../service/remotes/types.ts";
import type { AuditChange } from "../../../../service/request/audit-changes.ts";
import type { Consent } from "../../../../service/request/consent.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import { disconnectSignal, sendSlowly } from "../../../transfer/slow-response.ts";
import { consequencesJson } from "../../consent.ts";
import { clientRoute, operatorRoute } from "../../declare-route.ts";
import { backupKind, backupListJson, historyJson, protectionJson, verificationJson } from "../../json/backup-json.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import { pathSegment } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { randomIdempotencyHeader as headers, membershipContextOf } from "./nodes.ts";

const path = "/v1/cluster/remotes";
const onePath = `${path}/{remote}`;
export const remoteParameter = pathSegment(
  z.string().meta({ description: "The name of the remote or mirror" }),
  (remoteName) => ({
    remoteName,
  }),
);
const removeQuery = z.strictObject({
  ...editQuery.shape,
  "accept-data-loss": z.enum(["", "1", "true"]).optional().meta({
    description: "If present, the remote is forgotten at once, and the files that only it holds are lost",
  }),
  deleteObjects: flag("Delete the remote's objects and recovery points. Otherwise the store keeps them"),
});
const verifyQuery = z.strictObject({
  after: z.string().max(200).optional().meta({ description: "`next` of the previous response" }),
});
const pruneQuery = z.strictObject({ ...editQuery.shape, ...verifyQuery.shape });
const previewed = z
  .string()
  .regex(/^\d{1,9}$/, "must be a whole number")
  .transform(Number)
  .optional()
  .meta({
    description: "Marks the backups that this value of the setting would delete. It changes nothing",
  });
const backupsQuery = z.object({
  historySeconds: previewed,
  keepBackups: previewed,
  backupEverySeconds: previewed,
  standby: flag("Marks the backups that the frequent points of a standby would delete. It changes nothing"),
  unknownPoints: flag("Also read `unknownPoints` from the remote"),
});

export function remoteRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    clientRoute("listRemoteNames", "get", "/v1/remotes", [])
      .describe("List the names of the remotes that a folder's rule can name")
      .json(200, "The names", remoteNames, () => ({ remotes: service.remotes.names().map(({ name }) => ({ name })) })),
    operatorRoute("listRemotes", "get", path)
      .describe("List the remotes")
      .json(200, "Every remote", remoteList, async () => ({ remotes: (await service.remotes.list()).map(remoteJson) })),
    operatorRoute("addRemote", "post", path)
      .describe("Add an empty bucket or prefix of an S3 store as a remote, after writing, reading and deleting there")
      .problems("name-taken", "remote-unusable", "node-mismatch", "node-busy", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(addRemoteRequest, config.limits)
      .json(201, "The remote and its recovery key", addedRemote, async ({ exchange, body, consent }) => {
        const context = { ...membershipContextOf(exchange), consent };
        const added = await service.remotes.add(newStoreOf(config, body), context);
        audit(exchange, "add-remote", body.name);
        return { ...addedJson(added), recoveryKey: added.recoveryKey };
      }),
    operatorRoute("editRemote", "patch", onePath)
      .describe(
        "Change a remote's or mirror's credentials, address, settings or key. New credentials and addresses are tried first",
      )
      .problems(
        "remote-unknown",
        "remote-unusable",
        "name-taken",
        "limit-reached",
        "node-mismatch",
        "precondition-failed",
        "invalid-header",
      )
      .headers(headers)
      .consent()
      .body(remoteEdit, config.limits)
      .parameter(remoteParameter)
      .json(200, "The changed remote", changedRemote, (input) => editStore(service.remotes, input)),
    operatorRoute("removeRemote", "delete", onePath)
      .describe("Remove a remote or mirror. Its replicas move to the nodes first, and its store keeps its objects")
      .problems("remote-unknown", "node-mismatch", "not-enough-space", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .query(removeQuery)
      .parameter(remoteParameter)
      .respond(
        {
          200: jsonResponse("With `dryRun`: what the removal would need or lose", remoteRemoval),
          202: jsonResponse("The change is committed; `GET /v1/cluster/remotes` shows its progress", remoteRemoval),
        },
        async ({ exchange, query, remoteName, consent }) => {
          const { dryRun: isDryRun, deleteObjects: deletesObjects } = query;
          const how = { isDryRun, deletesObjects, acceptLoss: query["accept-data-loss"] !== undefined, consent };
          if (how.acceptLoss && deletesObjects)
            throw new DepositoError("invalid-query", "'deleteObjects': cannot be combined with 'accept-data-loss'");
          const removal = await service.remotes.remove(remoteName, { ...membershipContextOf(exchange), ...how });
          const ofRemote = how.acceptLoss ? "give-up-remote" : "drain-remote";
          const ofMirror = deletesObjects ? "empty-mirror" : "remove-mirror";
          if (!isDryRun) audit(exchange, removal.mirrorOf === undefined ? ofRemote : ofMirror, removal.name);
          const json: RemoteRemoval = {
            ...removal,
            history: historyJson(removal.history),
            rules: [...removal.rules],
            consequences: consequencesJson(removal.consequences),
          };
          sendJson(exchange, how.isDryRun ? 200 : 202, json);
        },
      ),
    operatorRoute("cancelRemoteRemoval", "delete", `${onePath}/drain`)
      .describe("Stop removing a remote or mirror")
      .problems("remote-unknown", "precondition-failed", "invalid-header")
      .headers(headers)
      .parameter(remoteParameter)
      .json(200, "The remote takes replicas again", remoteEntry, (input) => cancelChange(service.remotes, input)),
    operatorRoute("verifyRemote", "post", `${onePath}/verify`)
      .describe(
        "Read and check a remote's backups and some of its replicas. Damaged ones are repaired. Repeat until `next` is null",
      )
      .problems("remote-unknown", "remote-unusable")
      .query(verifyQuery)
      .parameter(remoteParameter)
      .respond(
        { 200: jsonResponse("What this request checked", remoteVerificationPage) },
        async ({ exchange, query: { after }, remoteName }) => {
          await sendSlowly(exchange, async (signal): Promise<VerificationPage> => {
            return verificationJson(await service.remotes.verify(remoteName, after, signal));
          });
        },
      ),
    operatorRoute("pruneRemote", "post", `${onePath}/prune`)
      .describe("Delete some of the backups and objects that the cluster does not know. Repeat until `next` is null")
      .problems("remote-unknown", "remote-unusable", "precondition-failed")
      .query(pruneQuery)
      .parameter(remoteParameter)
      .respond(
        { 200: jsonResponse("What this request deleted or, with `dryRun`, would delete", remotePruningPage) },
        async ({ exchange, query, remoteName }) => {
          const { after, dryRun: isDryRun } = query;
          await sendSlowly(exchange, async (signal): Promise<PruningPage> => {
            const page = await service.remotes.prune(remoteName, {
              ...membershipContextOf(exchange),
              after,
              isDryRun,
              signal,
            });
            if (!isDryRun && page.backups.length + page.objects > 0) audit(exchange, "prune-remote", remoteName);
            const backups = page.backups.map(({ id, at, sizeBytes }) => {
              return { id, at: at === undefined ? null : new Date(at).toISOString(), bytes: sizeBytes };
            });
            return { ...page, backups, keptFor: [...page.keptFor], next: page.next ?? null };
          });
        },
      ),
    operatorRoute("listRemoteBackups", "get", `${onePath}/backups`)
      .describe("List a remote's recovery points and other backups")
      .problems("remote-unknown", "remote-unusable")
      .query(backupsQuery)
      .parameter(remoteParameter)
      .json(200, "The finished backups", backupList, async ({ exchange, query, remoteName }) => {
        const retention = {
          historyMs: historyOf(query).historyMs,
          keepBackups: query.keepBackups,
          backupEveryMs: query.backupEverySeconds && 1000 * query.backupEverySeconds,
          isStandby: query.standby,
        };
        const list = backupListJson(await service.remotes.backups(remoteName, retention));
        if (!query.unknownPoints) return list;
        const unknown = await service.remotes.unknownPoints(remoteName, disconnectSignal(exchange));
        return { ...list, unknownPoints: unknown.map(({ id, at }) => ({ id, at: new Date(at).toISOString() })) };
      }),
    operatorRoute("forgetRemoteBackups", "post", `${onePath}/forget`)
      .describe("Delete backups for good, except the newest. The files that only they need follow after about an hour")
      .problems("remote-unknown", "remote-unusable", "precondition-failed")
      .query(z.strictObject(editQuery.shape))
      .body(backupSelection, config.limits)
      .parameter(remoteParameter)
      .respond(
        { 200: jsonResponse("What this request deleted or, with `dryRun`, would delete", backupList) },
        async ({ exchange, query: { dryRun: isDryRun }, body: { ids, before }, remoteName }) => {
          if ((ids === undefined) === (before === undefined))
            throw new DepositoError("invalid-body", "give either 'ids' or 'before'");
          const beforeMs = before === undefined ? undefined : Date.parse(before);
          await sendSlowly(exchange, async (signal) => {
            const removed = await service.remotes.forget(remoteName, { ids, beforeMs, isDryRun, signal });
            if (!isDryRun && removed.backups.length > 0) audit(exchange, "forget-backups", removed.name);
            return backupListJson(removed);
          });
        },
      ),
    operatorRoute("backUpToRemote", "post", `${onePath}/backups`)
      .describe(
        "Write an encrypted backup of the metadata to a remote. If it is partial, a recovery point follows by itself",
      )
      .problems("remote-unknown", "remote-unusable", "precondition-failed", "node-busy")
      .parameter(remoteParameter)
      .respond(
        { 200: jsonResponse("The backup was written and read back", remoteBackup) },
        ({ exchange, remoteName }) =>
          sendSlowly(exchange, async (signal): Promise<RemoteBackup> => {
            const made = await service.remotes.backUp(remoteName, signal);
            const { name, id, index, at, sizeBytes } = made;
            const encryptionKey = service.clusterKeys.all().length > 0 ? service.clusterKeys.name : undefined;
            return {
              name,
              at: new Date(at).toISOString(),
              bytes: sizeBytes,
              id,
              index,
              kind: backupKind(made),
              encryptionKey,
            };
          }),
      ),
  ];
}

export function newStoreOf({ s3 }: ApiOptions["config"], body: AddRemoteRequest): NewRemote {
  const { name, credentials } = body;
  if (Object.hasOwn(s3?.storageClasses ?? {}, name.toUpperCase()))
    throw new DepositoError("name-taken", `${name} is a storage class in the configuration: choose another name`);
  return {
    name,
    ...addressOf(body.address),
    ...connectionOf(body),
    credentials,
    settings: settingsOf(body),
    ...(body.backup && { isBackup: body.backup }),
    ...(body.standby && { isBackup: body.standby, isStandby: body.standby }),
    ...(body.protect !== undefined && { isProtected: body.protect }),
    ...historyOf(body),
  };
}

interface Named {
  readonly exchange: Exchange;
  readonly remoteName: string;
}

export async function editStore(
  stores: Pick<RemoteOperations, "set">,
  { exchange, body, remoteName, consent }: Named & { readonly body: RemoteEdit; readonly consent: Consent },
): Promise<ChangedRemote> {
  const { credentials, rotateKey, takeOver, acceptDataLoss: acceptLoss } = body;
  const address = body.address === undefined ? undefined : addressOf(body.address);
  if (acceptLoss && address === undefined) throw new DepositoError("invalid-body", "'acceptDataLoss': needs 'address'");
  if (body.standby !== undefined && body.handOver !== undefined)
    throw new DepositoError("invalid-body", "'handOver': cannot be combined with 'standby'");
  const change = {
    address,
    ...connectionOf(body),
    credentials,
    rotateKey,
    takeOver,
    acceptLoss,
    settings: settingsOf(body),
    ...historyOf(body),
    ...(body.standby !== undefined && { isStandby: body.standby }),
    ...(body.protect !== undefined && { isProtected: body.protect }),
    ...(body.handOver !== undefined && { isHandingOver: body.handOver }),
    ...(body.acknowledgeLoss && { acknowledgesLoss: body.acknowledgeLoss }),
  };
  const store = await stores.set(remoteName, change, { ...membershipContextOf(exchange), consent });
  audit(exchange, store.mirror ? "set-mirror" : rotateKey ? "rotate-remote-key" : "set-remote", store.record.name);
  return { ...remoteJson(store), ...store.rotation, keptBackups: store.keptBackups };
}

export async function cancelChange(
  stores: Pick<RemoteOperations, "cancel">,
  { exchange, remoteName }: Named,
): Promise<RemoteJson> {
  const store = await stores.cancel(remoteName, membershipContextOf(exchange));
  if (store.mirror) audit(exchange, "set-mirror", store.record.name);
  return remoteJson(store);
}

/** Reports a change to the audit log. Call it after the change has succeeded: it is reported as certain. */
export function audit({ response }: Exchange, change: AuditChange["change"], name: string): void {
  response.locals.audit?.onChange({ change, name }, true);
}

function addressOf(text: string): RemoteAddress {
  const address = parseRemoteAddress(text);
  if ("problem" in address) throw new DepositoError("invalid-body", `'address': ${address.problem}`);
  return address;
}

function connectionOf(edit: RemoteEdit): ConnectionChange {
  const implied = readProviderAddress(edit.address ?? "");
  const { region = implied.region, addressing = implied.addressing, caCertificate } = edit;
  return { region, addressing, caCertificate: caCertificate && certificatesOf(caCertificate) };
}

/** Keeps only the certificates, because a PEM file may hold a private key too. */
function certificatesOf(pem: string): string {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g);
  const refusal = new DepositoError("invalid-body", "'caCertificate': must contain complete PEM certificates");
  if (blocks === null) throw refusal;
  try {
    return blocks.map((block) => new X509Certificate(block).toString()).join("");
  } catch {
    throw refusal;
  }
}

function settingsOf(body: RemoteEdit): SettingsChange {
  const { maxBytesPerSecond, scrubRequestsPerDay, scrubBytesPerDay, backupEverySeconds, keepBackups } = body;
  const [backupEveryMs, copyEveryMs, warnAfterMs] = [
    backupEverySeconds,
    body.copyEverySeconds,
    body.warnAfterSeconds,
  ].map((seconds) => seconds && 1000 * seconds);
  const settings = { maxBytesPerSecond, scrubRequestsPerDay, scrubBytesPerDay, backupEveryMs, keepBackups };
  const all = Object.entries({ ...settings, copyEveryMs, warnAfterMs });
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

function historyOf({ historySeconds }: RemoteEdit): { readonly historyMs?: number } {
  return historySeconds === undefined ? {} : { historyMs: 1000 * historySeconds };
}

export function addedJson(added: AddedStore): Omit<AddedRemote, "recoveryKey"> {
  const { keepsVersions, sharesDisk } = added;
  return { ...remoteJson(added), ...(keepsVersions && { keepsVersions }), ...(sharesDisk && { sharesDisk }) };
}

export function remoteJson({
  record,
  backup,
  mirror,
  stored,
  pending,
  history,
  leavesObjects,
}: RemoteSummary): RemoteJson {
  const { name, region, addressing, state, keyCheck } = record;
  const { backupEveryMs, ...settings } = record.settings;
  const address = formatRemoteAddress(record);
  return {
    name,
    address,
    region,
    addressing,
    hasCaCertificate: record.caCertificate !== undefined,
    state,
    backup: record.isBackup,
    standby: record.standby,
    readOnly: record.isReadOnly,
    keyCheck,
    ...settings,
    backupEverySeconds: backupEveryMs / 1000,
    historySeconds: record.historyMs && record.historyMs / 1000,
    stored,
    pending,
    history: historyJson(history),
    protection: protectionJson(record),
    ...(leavesObjects && { leavesObjects }),
    ...(record.contestedAt !== undefined && { contested: true }),
    ...(mirror && {
      state: mirror.state,
      mirrorOf: backup.name,
      copyEverySeconds: mirror.settings.copyEveryMs / 1000,
      warnAfterSeconds: mirror.settings.warnAfterMs / 1000,
      unknownBackups: mirror.unknownBackups,
    }),
  };
}
