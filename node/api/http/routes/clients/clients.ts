/**
 * HTTP routes for clients, which are the store's accounts. A client registers, reads its account and rotates its
 * secret; an operator lists, edits and removes clients.
 */

import { z } from "zod";
import {
  type ClientAccount,
  type ClientEntry,
  type ClientPage,
  type ClientRemoval,
  clientAccount,
  clientEdit,
  clientEntry,
  clientPage,
  clientRemoval,
  clientsQuery,
  type RegisteredClient,
  type RotatedSecret,
  registerClientRequest,
  registeredClient,
  rotatedSecret,
} from "../../../../../client/wire.ts";
import { DepositoError, hasCode } from "../../../../base/errors.ts";
import { type ClientId, parseClientId } from "../../../../base/ids.ts";
import type { ClientRecord } from "../../../../catalog/model/types.ts";
import {
  deriveClientCredentials,
  deriveResetSecret,
  deriveRotatedCredentials,
} from "../../../../service/access/derived-credentials.ts";
import { commandIdFor } from "../../../../service/request/propose-once.ts";
import type { AttemptLimit } from "../../../admission/attempt-limit.ts";
import type { Exchange } from "../../../exchange.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendCompressedJson, sendJson } from "../../../response.ts";
import { credentialsOf } from "../../authenticator.ts";
import { lastUseJson } from "../../json/last-use-json.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse, secretIdempotencyHeader } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";
import { noncurrentTotalsJson } from "../cluster/status.ts";

const prefix = "/v1/clients/";

const idParameter = z.object({ id: z.string().meta({ description: "The client's id" }) });

/** `GET /v1/clients`, and `GET`, `PATCH` and `DELETE /v1/clients/{id}`, for operators. */
export function clientsRoutes({ service, config }: ApiOptions): readonly Route[] {
  const entryJson = (client: ClientRecord): ClientEntry => ({
    ...accountJson(client),
    ...(client.clientId === service.rootClientId() && { root: true }),
    lastUsedAt: lastUseJson(client),
    disabled: client.isDisabled ?? false,
  });
  return [
    {
      method: "get",
      path: "/v1/clients",
      auth: "operator",
      doc: {
        summary: "List clients, ordered by id",
        request: { query: clientsQuery },
        responses: { 200: jsonResponse("One page of clients", clientPage) },
      },
      async handle(exchange) {
        const { after: text, limit } = readQuery(exchange, clientsQuery);
        const after = text === undefined ? undefined : parseClientId(text);
        const { clients, next } = await service.clients({ after, limit });
        const json: ClientPage = { clients: clients.map(entryJson), next: next ?? null };
        sendCompressedJson(exchange, json);
      },
    },
    {
      method: "get",
      path: `${prefix}{id}`,
      auth: "operator",
      doc: {
        summary: "Get a client's account, its last use and whether it is disabled",
        request: { params: idParameter },
        responses: { 200: jsonResponse("The client", clientEntry) },
        problems: ["client-not-found"],
      },
      async handle(exchange) {
        sendJson(exchange, 200, entryJson(await service.client(clientIdOf(exchange))));
      },
    },
    {
      method: "delete",
      path: `${prefix}{id}`,
      auth: "operator",
      doc: {
        summary:
          "Remove a client and all its files. Each request deletes some of the files: repeat it until `removed` is true. Locked files are not deleted; a `forbidden` error reports them",
        request: { params: idParameter },
        responses: {
          200: jsonResponse("The progress of the removal. The client is disabled until it is removed", clientRemoval),
        },
        problems: ["client-not-found", "forbidden"],
      },
      async handle(exchange) {
        const clientId = clientIdOf(exchange);
        const { response } = exchange;
        const onChange = response.locals.audit?.onChange;
        const remaining = await service.removeClient(clientId, { isAborted: () => response.destroyed, onChange });
        const { files, bytes } = remaining ?? { files: 0, bytes: 0 };
        const noncurrent = remaining?.noncurrent ?? { files: 0, bytes: 0 };
        const rest = { files: files + noncurrent.files, bytes: bytes + noncurrent.bytes };
        const json: ClientRemoval = { clientId, removed: remaining === undefined, ...rest };
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "patch",
      path: `${prefix}{id}`,
      auth: "operator",
      doc: {
        summary: "Change a client's label or quota, or disable it",
        request: { params: idParameter, headers: idempotencyHeader, body: jsonBody(clientEdit) },
        responses: { 200: jsonResponse("The updated client", clientEntry) },
        problems: ["client-not-found", "invalid-header", "forbidden"],
      },
      async handle(exchange) {
        const clientId = clientIdOf(exchange);
        const edit = await readJson(exchange, clientEdit, config.limits);
        const change = {
          label: edit.label === null ? "" : edit.label,
          quotaBytes: edit.quotaBytes === null ? 0 : edit.quotaBytes,
          isDisabled: edit.disabled,
        };
        const id = commandIdFor(idempotencyKeyOf(exchange.request), "edit-client", clientId, change);
        const client = await service.editClient(clientId, change, { isAborted: () => exchange.response.destroyed, id });
        sendJson(exchange, 200, entryJson(client));
      },
    },
  ];
}

/** @throws {DepositoError} `client-not-found` */
function clientIdOf({ target: { path } }: Exchange, suffix = ""): ClientId {
  const text = percentDecode(path.slice(prefix.length, path.length - suffix.length), "invalid-request");
  const clientId = parseClientId(text);
  if (clientId === undefined) throw new DepositoError("client-not-found", `'${text}' is not a valid client id`);
  return clientId;
}

export function clientAccountRoute({ service }: ApiOptions): Route {
  return {
    method: "get",
    path: "/v1/clients/me",
    auth: "client",
    doc: {
      summary: "Get the caller's own account. For a key limited to a folder, the totals cover only that folder",
      responses: { 200: jsonResponse("The account", clientAccount) },
    },
    async handle(exchange, grant) {
      const isAborted = () => exchange.response.destroyed;
      const account: ClientAccount = {
        ...accountJson(await service.account(grant, { isAborted })),
        ...(grant.isRoot && { root: true }),
        keyId: grant.publicId,
        ...(grant.key?.isUser && { user: grant.publicId }),
        ...(grant.key?.isUser && grant.key.person && { displayName: grant.key.person.displayName }),
        rights: grant.rights,
        fullAccess: grant.hasFullAccess,
      };
      // Noncurrent versions are not counted per folder, so a key limited to a folder gets no version totals.
      sendJson(
        exchange,
        200,
        grant.coversAll ? account : { ...account, formerVersions: undefined, versionBytes: undefined },
      );
    },
  };
}

export function accountJson(client: ClientRecord): ClientAccount {
  const { clientId, label, files, bytes, replicaBytes, noncurrent, versionBytes, quotaBytes, createdAt } = client;
  return {
    clientId,
    label: label ?? null,
    files,
    bytes,
    replicaBytes,
    formerVersions: noncurrentTotalsJson(noncurrent),
    ...(versionBytes !== undefined && { versionBytes }),
    quotaBytes: quotaBytes ?? null,
    createdAt: isoTime(createdAt),
  };
}

/** `POST /v1/clients`: registers a new client. Requires an operator unless registration is open. */
export function registerClientRoute({ service, config }: ApiOptions, registrations: AttemptLimit): Route {
  return {
    method: "post",
    path: "/v1/clients",
    auth: config.registration === "open" ? "none" : "operator",
    doc: {
      summary: "Register a client. Its secret is returned only once",
      request: {
        headers: secretIdempotencyHeader,
        body: { content: { "application/json": { schema: registerClientRequest } } },
      },
      responses: { 201: jsonResponse("The new client", registeredClient) },
      problems: ["invalid-header", "no-quorum"],
    },
    async handle(exchange: Exchange) {
      await registrations.count(exchange.request, exchange.response);
      const { label } = await readJson(exchange, registerClientRequest, { ...config.limits, isOptional: true });
      const { client, secret } = await service.registerClient(label, {
        credentials: deriveClientCredentials(idempotencyKeyOf(exchange.request)),
        isAborted: () => exchange.response.destroyed,
      });
      const json: RegisteredClient = {
        clientId: client.clientId,
        secret,
        label: client.label ?? null,
        createdAt: isoTime(client.createdAt),
      };
      sendJson(exchange, 201, json);
    },
  };
}

export function rotateSecretRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/clients/me/secret",
    auth: "client",
    replacesSecret: true,
    doc: {
      summary: "Replace the client's secret. The old secret stops working immediately",
      request: { headers: secretIdempotencyHeader },
      responses: { 200: jsonResponse("The new secret, which is returned only once", rotatedSecret) },
      problems: ["invalid-header"],
    },
    async handle(exchange, grant) {
      const { request, response } = exchange;
      const { secret } = await service.rotateSecret(grant, {
        secret: deriveRotatedCredentials(idempotencyKeyOf(request), credentialsOf(request))?.secret,
        isAborted: () => response.destroyed,
      });
      const json: RotatedSecret = { clientId: grant.clientId, secret };
      sendJson(exchange, 200, json);
    },
  };
}

export function resetSecretRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: `${prefix}{id}/secret`,
    auth: "operator",
    doc: {
      summary: "Issue a new secret to a client that lost its secret. The old secret stops working immediately",
      request: { params: idParameter, headers: secretIdempotencyHeader },
      responses: { 200: jsonResponse("The new secret, which is returned only once", rotatedSecret) },
      problems: ["client-not-found", "invalid-header"],
    },
    async handle(exchange) {
      const { request, response } = exchange;
      const clientId = clientIdOf(exchange, "/secret");
      const options = {
        secret: deriveResetSecret(idempotencyKeyOf(request), clientId),
        isAborted: () => response.destroyed,
      };
      const { secret } = await service.resetSecret(clientId, options).catch((error: unknown) => {
        if (!hasCode(error, "unauthenticated")) throw error;
        throw new DepositoError("client-not-found", `no client is registered as ${clientId}`, { cause: error });
      });
      const json: RotatedSecret = { clientId, secret };
      sendJson(exchange, 200, json);
    },
  };
}
