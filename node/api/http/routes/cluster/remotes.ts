/** HTTP routes with which operators add, list, change, verify and remove remotes, and clients list their names. */

import { X509Certificate } from "node:crypto";
import { z } from "zod";
import {
  formatRemoteAddress,
  parseRemoteAddress,
  type RemoteAddress,
} from "../../../../../client/base/remote-address.ts";
import {
  type AddedRemote,
  addedRemote,
  addRemoteRequest,
  type ChangedRemote,
  changedRemote,
  type PruningPage,
  type RemoteBackup,
  type RemoteEdit,
  type RemoteJson,
  type RemoteList,
  type RemoteNames,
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
} from "../../../../../client/remotes-wire.ts";
import { editQuery } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { ConnectionChange, RemoteSummary, SettingsChange } from "../../../../service/remotes/types.ts";
import type { AuditChange } from "../../../../service/request/audit-changes.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendJson } from "../../../response.ts";
import { sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";
import { randomIdempotencyHeader as headers, membershipContextOf } from "./nodes.ts";

const path = "/v1/cluster/remotes";
const onePath = `${path}/{remote}`;
const params = z.object({ remote: z.string().meta({ description: "The remote's name" }) });
const removeQuery = z.strictObject({
  ...editQuery.shape,
  "accept-data-loss": z.enum(["", "1", "true"]).optional().meta({
    description: "If present, the remote is forgotten at once, and the files that only it holds are lost",
  }),
});
const verifyQuery = z.strictObject({
  after: z.string().max(200).optional().meta({ description: "`next` of the previous response" }),
});
const pruneQuery = z.strictObject({ ...editQuery.shape, ...verifyQuery.shape });
/** A failure keeps its status and detail for this long. Clients drop a connection after 30 idle seconds. */
const maxSilenceMs = 20_000;

export function remoteRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    {
      method: "get",
      path: "/v1/remotes",
      auth: "client",
      doc: {
        summary: "List the names of the remotes that a folder's rule can name",
        responses: { 200: jsonResponse("The names", remoteNames) },
      },
      async handle(exchange) {
        const json: RemoteNames = { remotes: service.remotes.names().map(({ name }) => ({ name })) };
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "get",
      path,
      auth: "operator",
      doc: { summary: "List the remotes", responses: { 200: jsonResponse("Every remote", remoteList) } },
      async handle(exchange) {
        const json: RemoteList = { remotes: (await service.remotes.list()).map(remoteJson) };
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "post",
      path,
      auth: "operator",
      doc: {
        summary: "Add an empty bucket or prefix of an S3 store as a remote, after writing, reading and deleting there",
        request: { headers, body: jsonBody(addRemoteRequest) },
        responses: { 201: jsonResponse("The remote and its recovery key", addedRemote) },
        problems: [
          "name-taken",
          "remote-unusable",
          "node-mismatch",
          "node-busy",
          "precondition-failed",
          "invalid-header",
        ],
      },
      async handle(exchange) {
        const body = await readJson(exchange, addRemoteRequest, config.limits);
        const { name, credentials } = body;
        if (Object.hasOwn(config.s3?.storageClasses ?? {}, name.toUpperCase()))
          throw new DepositoError("name-taken", `${name} is a storage class in the configuration: choose another name`);
        const request = {
          name,
          ...addressOf(body.address),
          ...connectionOf(body),
          credentials,
          settings: settingsOf(body),
        };
        const { recoveryKey, keepsVersions, ...remote } = await service.remotes.add(
          request,
          membershipContextOf(exchange),
        );
        audit(exchange, "add-remote", name);
        const json: AddedRemote = { ...remoteJson(remote), recoveryKey, ...(keepsVersions && { keepsVersions }) };
        exchange.response.setHeader("Cache-Control", "no-store");
        sendJson(exchange, 201, json);
      },
    },
    {
      method: "patch",
      path: onePath,
      auth: "operator",
      doc: {
        summary:
          "Change a remote's credentials, address, settings or key. New credentials and addresses are tried first",
        request: { params, headers, body: jsonBody(remoteEdit) },
        responses: { 200: jsonResponse("The changed remote", changedRemote) },
        problems: ["remote-unknown", "remote-unusable", "limit-reached", "precondition-failed", "invalid-header"],
      },
      async handle(exchange) {
        const body = await readJson(exchange, remoteEdit, config.limits);
        const { credentials, rotateKey, takeOver, acceptDataLoss: acceptLoss } = body;
        const address = body.address === undefined ? undefined : addressOf(body.address);
        if (acceptLoss && address === undefined)
          throw new DepositoError("invalid-body", "'acceptDataLoss': needs 'address'");
        const change = {
          address,
          ...connectionOf(body),
          credentials,
          rotateKey,
          takeOver,
          acceptLoss,
          settings: settingsOf(body),
        };
        const remote = await service.remotes.set(nameOf(exchange), change, membershipContextOf(exchange));
        audit(exchange, rotateKey ? "rotate-remote-key" : "set-remote", remote.record.name);
        const json: ChangedRemote = { ...remoteJson(remote), ...remote.rotation, keptBackups: remote.keptBackups };
        exchange.response.setHeader("Cache-Control", "no-store");
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "delete",
      path: onePath,
      auth: "operator",
      doc: {
        summary: "Remove a remote. Its replicas move to the nodes first",
        request: { params, query: removeQuery, headers },
        responses: {
          200: jsonResponse("With `dryRun`: what the removal would need or lose", remoteRemoval),
          202: jsonResponse("The change is committed; `GET /v1/cluster/remotes` shows its progress", remoteRemoval),
        },
        problems: ["remote-unknown", "node-mismatch", "precondition-failed", "invalid-header"],
      },
      async handle(exchange) {
        const query = readQuery(exchange, removeQuery);
        const how = { isDryRun: query.dryRun, acceptLoss: query["accept-data-loss"] !== undefined };
        const removal = await service.remotes.remove(nameOf(exchange), { ...membershipContextOf(exchange), ...how });
        if (!how.isDryRun) audit(exchange, how.acceptLoss ? "give-up-remote" : "drain-remote", removal.name);
        const json: RemoteRemoval = { ...removal, rules: [...removal.rules] };
        sendJson(exchange, how.isDryRun ? 200 : 202, json);
      },
    },
    {
      method: "delete",
      path: `${onePath}/drain`,
      auth: "operator",
      doc: {
        summary: "Stop removing a remote",
        request: { params, headers },
        responses: { 200: jsonResponse("The remote takes replicas again", remoteEntry) },
        problems: ["remote-unknown", "precondition-failed", "invalid-header"],
      },
      async handle(exchange) {
        const remote = await service.remotes.cancelRemoval(nameOf(exchange), membershipContextOf(exchange));
        sendJson(exchange, 200, remoteJson(remote));
      },
    },
    {
      method: "post",
      path: `${onePath}/verify`,
      auth: "operator",
      doc: {
        summary:
          "Read and check a remote's backups and some of its replicas. Damaged ones are repaired. Repeat until `next` is null",
        request: { params, query: verifyQuery },
        responses: { 200: jsonResponse("What this request checked", remoteVerificationPage) },
        problems: ["remote-unknown", "remote-unusable"],
      },
      async handle(exchange) {
        const { after } = readQuery(exchange, verifyQuery);
        await sendSlowly(exchange, async (signal): Promise<VerificationPage> => {
          const page = await service.remotes.verify(nameOf(exchange), after, signal);
          return { ...page, next: page.next ?? null };
        });
      },
    },
    {
      method: "post",
      path: `${onePath}/prune`,
      auth: "operator",
      doc: {
        summary: "Delete some of the backups and objects that the cluster does not know. Repeat until `next` is null",
        request: { params, query: pruneQuery },
        responses: {
          200: jsonResponse("What this request deleted or, with `dryRun`, would delete", remotePruningPage),
        },
        problems: ["remote-unknown", "remote-unusable", "precondition-failed"],
      },
      async handle(exchange) {
        const { after, dryRun: isDryRun } = readQuery(exchange, pruneQuery);
        await sendSlowly(exchange, async (signal): Promise<PruningPage> => {
          const page = await service.remotes.prune(nameOf(exchange), { after, isDryRun, signal });
          if (!isDryRun && page.backups.length + page.objects > 0) audit(exchange, "prune-remote", nameOf(exchange));
          const backups = page.backups.map(({ id, at, sizeBytes }) => {
            return { id, at: at === undefined ? null : new Date(at).toISOString(), bytes: sizeBytes };
          });
          return { ...page, backups, keptFor: [...page.keptFor], next: page.next ?? null };
        });
      },
    },
    {
      method: "post",
      path: `${onePath}/backups`,
      auth: "operator",
      doc: {
        summary: "Write an encrypted backup of the metadata to a remote",
        request: { params },
        responses: { 200: jsonResponse("The backup was written and read back", remoteBackup) },
        problems: ["remote-unknown", "remote-unusable", "precondition-failed", "node-busy"],
      },
      handle: (exchange) =>
        sendSlowly(exchange, async (signal): Promise<RemoteBackup> => {
          const { name, at, sizeBytes } = await service.remotes.backUp(nameOf(exchange), signal);
          const encryptionKey = service.clusterKeys.all().length > 0 ? service.clusterKeys.name : undefined;
          return { name, at: new Date(at).toISOString(), bytes: sizeBytes, encryptionKey };
        }),
    },
  ];
}

/** Responds with the result of `work`, which is aborted if the client disconnects. */
function sendSlowly<T>(exchange: Exchange, work: (signal: AbortSignal) => Promise<T>): Promise<void> {
  const { response, clock } = exchange;
  const disconnected = new AbortController();
  response.once("close", () => disconnected.abort(new DepositoError("upload-aborted", "the client disconnected")));
  const startMs = clock.monotonicMs();
  return sendJsonWithKeepAlive(exchange, work(disconnected.signal), {
    mayStart: () => clock.monotonicMs() - startMs >= maxSilenceMs,
  });
}

function audit({ response }: Exchange, change: AuditChange["change"], name: string): void {
  response.locals.audit?.onChange({ change, name }, true);
}

function nameOf({ target }: Exchange): string {
  return percentDecode(target.path.slice(path.length).split("/")[1] ?? "", "invalid-request");
}

function addressOf(text: string): RemoteAddress {
  const address = parseRemoteAddress(text);
  if ("problem" in address) throw new DepositoError("invalid-body", `'address': ${address.problem}`);
  return address;
}

function connectionOf({ region, addressing, caCertificate }: RemoteEdit): ConnectionChange {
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
  const backupEveryMs = backupEverySeconds && 1000 * backupEverySeconds;
  const settings = { maxBytesPerSecond, scrubRequestsPerDay, scrubBytesPerDay, backupEveryMs, keepBackups };
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

function remoteJson({ record, stored, pending, leavesObjects }: RemoteSummary): RemoteJson {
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
    readOnly: record.isReadOnly,
    keyCheck,
    ...settings,
    backupEverySeconds: backupEveryMs / 1000,
    stored,
    pending,
    ...(leavesObjects && { leavesObjects }),
    ...(record.contestedAt !== undefined && { contested: true }),
  };
}
