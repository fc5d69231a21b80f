/**
 * HTTP routes for clients, which are the store's accounts. A client registers, reads its account and rotates its
 * secret; an operator lists, edits and removes clients.
 */

import { z } from "zod";
import {
  type ClientAccount,
  type ClientEntry,
  clientAccount,
  clientEdit,
  clientEntry,
  clientPage,
  clientRemoval,
  clientsQuery,
  registerClientRequest,
  registeredClient,
  rotatedSecret,
} from "../../../../../client/wire.ts";
import { DepositoError, hasCode } from "../../../../base/errors.ts";
import { parseClientId } from "../../../../base/ids.ts";
import type { ClientRecord } from "../../../../catalog/model/types.ts";
import {
  deriveClientCredentials,
  deriveResetSecret,
  deriveRotatedCredentials,
} from "../../../../service/access/derived-credentials.ts";
import { commandIdFor } from "../../../../service/request/propose-once.ts";
import type { AttemptLimit } from "../../../admission/attempt-limit.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { credentialsOf } from "../../authenticator.ts";
import { clientRoute, openRoute, operatorRoute } from "../../declare-route.ts";
import { lastUseJson } from "../../json/last-use-json.ts";
import { idempotencyHeader, secretIdempotencyHeader } from "../../openapi/common-schemas.ts";
import { pathSegment } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { noncurrentTotalsJson } from "../cluster/status.ts";

const prefix = "/v1/clients/";

const clientParameter = pathSegment(z.string().meta({ description: "The client's id" }), (text) => {
  const clientId = parseClientId(text);
  if (clientId === undefined) throw new DepositoError("client-not-found", `'${text}' is not a valid client id`);
  return { clientId };
});

/** `GET /v1/clients`, and `GET`, `PATCH` and `DELETE /v1/clients/{id}`, for operators. */
export function clientsRoutes({ service, config }: ApiOptions): readonly Route[] {
  const entryJson = (client: ClientRecord): ClientEntry => ({
    ...accountJson(client),
    ...(client.clientId === service.rootClientId() && { root: true }),
    lastUsedAt: lastUseJson({ ...client, usedAt: service.lastUseOfClient(client) }),
    disabled: client.isDisabled ?? false,
  });
  return [
    operatorRoute("listClients", "get", "/v1/clients")
      .describe("List clients, ordered by id")
      .query(clientsQuery)
      .largeJson("One page of clients", clientPage, async ({ query }) => {
        const { after: text, limit } = query;
        const after = text === undefined ? undefined : parseClientId(text);
        await service.requests.gatherUses(undefined);
        const { clients, next } = await service.clients({ after, limit });
        return { clients: clients.map(entryJson), next: next ?? null };
      }),
    operatorRoute("readClient", "get", `${prefix}{id}`)
      .describe("Get a client's account, its last use and whether it is disabled")
      .problems("client-not-found")
      .parameter(clientParameter)
      .json(200, "The client", clientEntry, async ({ clientId }) => {
        await service.requests.gatherUses(clientId);
        return entryJson(await service.client(clientId));
      }),
    operatorRoute("removeClient", "delete", `${prefix}{id}`)
      .describe(
        "Remove a client and all its files. Each request deletes some of the files: repeat it until `removed` is true. Locked files are not deleted; a `forbidden` error reports them",
      )
      .problems("client-not-found", "forbidden")
      .parameter(clientParameter)
      .json(
        200,
        "The progress of the removal. The client is disabled until it is removed",
        clientRemoval,
        async ({ exchange, clientId }) => {
          const { response } = exchange;
          const onChange = response.locals.audit?.onChange;
          const remaining = await service.removeClient(clientId, { isAborted: () => response.destroyed, onChange });
          const { files, bytes } = remaining ?? { files: 0, bytes: 0 };
          const noncurrent = remaining?.noncurrent ?? { files: 0, bytes: 0 };
          const rest = { files: files + noncurrent.files, bytes: bytes + noncurrent.bytes };
          return { clientId, removed: remaining === undefined, ...rest };
        },
      ),
    operatorRoute("editClient", "patch", `${prefix}{id}`)
      .describe("Change a client's label or quota, or disable it")
      .problems("client-not-found", "invalid-header", "forbidden")
      .headers(idempotencyHeader)
      .parameter(clientParameter)
      .body(clientEdit, config.limits)
      .json(200, "The updated client", clientEntry, async ({ exchange, clientId, body: edit }) => {
        const change = {
          label: edit.label === null ? "" : edit.label,
          quotaBytes: edit.quotaBytes === null ? 0 : edit.quotaBytes,
          isDisabled: edit.disabled,
        };
        const id = commandIdFor(idempotencyKeyOf(exchange.request), "edit-client", clientId, change);
        const client = await service.editClient(clientId, change, { isAborted: () => exchange.response.destroyed, id });
        return entryJson(client);
      }),
  ];
}

export function clientAccountRoute({ service }: ApiOptions): Route {
  return clientRoute("readOwnClient", "get", "/v1/clients/me", [])
    .describe("Get the caller's own account. For a key limited to a folder, the totals cover only that folder")
    .json(200, "The account", clientAccount, async ({ exchange, grant }) => {
      const isAborted = () => exchange.response.destroyed;
      const account: ClientAccount = {
        ...accountJson(await service.account(grant, { isAborted })),
        ...(grant.isRoot && { root: true }),
        ...(grant.isOperator && { operator: true }),
        keyId: grant.publicId,
        ...(grant.key?.isUser && { user: grant.publicId }),
        ...(grant.key?.isUser && grant.key.person && { displayName: grant.key.person.displayName }),
        rights: grant.rights,
        exceptions: grant.exceptions,
        fullAccess: grant.hasFullAccess,
      };
      // Noncurrent versions are not counted per folder, so a key limited to a folder gets no version totals.
      return grant.coversAll ? account : { ...account, formerVersions: undefined, versionBytes: undefined };
    });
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
  const route = config.registration === "open" ? openRoute : operatorRoute;
  return route("registerClient", "post", "/v1/clients")
    .describe("Register a client. Its secret is returned only once")
    .problems("invalid-header", "no-quorum")
    .headers(secretIdempotencyHeader)
    .guard(({ exchange }) => registrations.count(exchange.request, exchange.response))
    .body(registerClientRequest, { ...config.limits, isOptional: true }, {})
    .json(201, "The new client", registeredClient, async ({ exchange, body }) => {
      const { label } = body;
      const { client, secret } = await service.registerClient(label, {
        credentials: deriveClientCredentials(idempotencyKeyOf(exchange.request)),
        isAborted: () => exchange.response.destroyed,
      });
      return {
        clientId: client.clientId,
        secret,
        label: client.label ?? null,
        createdAt: isoTime(client.createdAt),
      };
    });
}

export function rotateSecretRoute({ service }: ApiOptions): Route {
  return clientRoute("replaceOwnSecret", "post", "/v1/clients/me/secret", [])
    .describe("Replace the client's secret. The old secret stops working immediately")
    .problems("invalid-header")
    .replacesSecret()
    .headers(secretIdempotencyHeader)
    .json(200, "The new secret, which is returned only once", rotatedSecret, async ({ exchange, grant }) => {
      const { request, response } = exchange;
      const { secret } = await service.rotateSecret(grant, {
        secret: deriveRotatedCredentials(idempotencyKeyOf(request), credentialsOf(request))?.secret,
        isAborted: () => response.destroyed,
      });
      return { clientId: grant.clientId, secret };
    });
}

export function resetSecretRoute({ service }: ApiOptions): Route {
  return operatorRoute("giveNewSecret", "post", `${prefix}{id}/secret`)
    .describe("Issue a new secret to a client that lost its secret. The old secret stops working immediately")
    .problems("client-not-found", "invalid-header")
    .headers(secretIdempotencyHeader)
    .parameter(clientParameter)
    .json(200, "The new secret, which is returned only once", rotatedSecret, async ({ exchange, clientId }) => {
      const { request, response } = exchange;
      const options = {
        secret: deriveResetSecret(idempotencyKeyOf(request), clientId),
        isAborted: () => response.destroyed,
      };
      const { secret } = await service.resetSecret(clientId, options).catch((error: unknown) => {
        if (!hasCode(error, "unauthenticated")) throw error;
        throw new DepositoError("client-not-found", `no client is registered as ${clientId}`, { cause: error });
      });
      return { clientId, secret };
    });
}
