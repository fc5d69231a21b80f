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
import { DepositoError } from "../../../../base/errors.ts";
import { type ClientId, parseClientId } from "../../../../base/ids.ts";
import type { ClientRecord } from "../../../../catalog/model/types.ts";
import { deriveClientCredentials, deriveRotatedCredentials } from "../../../../service/access/derived-credentials.ts";
import { commandIdFor } from "../../../../service/request/propose-once.ts";
import type { AttemptLimit } from "../../../admission/attempt-limit.ts";
import type { Exchange } from "../../../exchange.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendCompressedJson, sendJson } from "../../../response.ts";
import { credentialsOf } from "../../authenticator.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse, secretIdempotencyHeader } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";
import { noncurrentTotalsJson } from "../cluster/status.ts";

const prefix = "/v1/clients/";

const idParameter = z.object({ id: z.string().meta({ description: "The client's id" }) });

/** `GET /v1/clients`, and `GET`, `PATCH` and `DELETE /v1/clients/{id}`, for operators. */
export function clientsRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    {
      method: "get",
      path: "/v1/clients",
      auth: "operator",
      doc: {
        summary: "List the clients, by id",
        request: { query: clientsQuery },
        responses: { 200: jsonResponse("One page", clientPage) },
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
        summary: "Read what operators know of a client",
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
          "Remove a client with all its files, some at a time: repeat it until `removed` is true. Locked files stay, and are named by `forbidden`",
        request: { params: idParameter },
        responses: { 200: jsonResponse("What is left of the client, which is disabled", clientRemoval) },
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
        responses: { 200: jsonResponse("The client as it is now", clientEntry) },
        problems: ["client-not-found", "invalid-header"],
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
function clientIdOf({ target }: Exchange): ClientId {
  const text = percentDecode(target.path.slice(prefix.length), "invalid-request");
  const clientId = parseClientId(text);
  if (clientId === undefined) throw new DepositoError("client-not-found", `no client can have the id '${text}'`);
  return clientId;
}

function entryJson(client: ClientRecord): ClientEntry {
  const { usedAt, isDisabled = false } = client;
  return { ...accountJson(client), lastUsedAt: usedAt === undefined ? null : isoTime(usedAt), disabled: isDisabled };
}

/** `GET /v1/clients/me`: the number and size of the client's files. */
export function clientAccountRoute({ service }: ApiOptions): Route {
  return {
    method: "get",
    path: "/v1/clients/me",
    auth: "client",
    doc: {
      summary: "Read the client's own account; by a key for a folder, of the files in it",
      responses: { 200: jsonResponse("The account", clientAccount) },
    },
    async handle(exchange, grant) {
      const isAborted = () => exchange.response.destroyed;
      const account = accountJson(await service.account(grant, { isAborted }));
      // Those of a folder are not counted.
      sendJson(
        exchange,
        200,
        grant.folder === "" ? account : { ...account, formerVersions: undefined, versionBytes: undefined },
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

/** `POST /v1/clients`: makes a new client; where registration is not open, for operators only. */
export function registerClientRoute({ service, config }: ApiOptions, registrations: AttemptLimit): Route {
  return {
    method: "post",
    path: "/v1/clients",
    auth: config.registration === "open" ? "none" : "operator",
    doc: {
      summary: "Register a client; the secret is shown this once",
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

/** `POST /v1/clients/me/secret`: a new secret; the old one ends. */
export function rotateSecretRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/clients/me/secret",
    auth: "client",
    replacesSecret: true,
    doc: {
      summary: "Replace the client's secret; the old one ends at once",
      request: { headers: secretIdempotencyHeader },
      responses: { 200: jsonResponse("The new secret, shown this once", rotatedSecret) },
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
