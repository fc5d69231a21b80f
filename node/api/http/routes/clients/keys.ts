/**
 * HTTP routes to list, create and revoke a client's access keys. An access key is an additional id and secret that can
 * be limited to folders, to certain permissions or by an expiry time.
 */

import { z } from "zod";
import {
  type ClientKey,
  type ClientKeys,
  clientKey,
  clientKeys,
  createdKey,
  newKey,
} from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { type FileName, parseFileName, prefixOfFolder } from "../../../../catalog/model/names.ts";
import { prefixesOf } from "../../../../catalog/model/rights.ts";
import { type AccessKey, foldersOf, isFullAccess, publicIdOf } from "../../../../catalog/tables/access-keys.ts";
import type { ListedKey } from "../../../../service/access/access-keys.ts";
import { deriveKeyCredentials } from "../../../../service/access/derived-credentials.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendCompressedJson, sendEmpty, sendJson } from "../../../response.ts";
import { lastUseJson } from "../../json/last-use-json.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse, secretIdempotencyHeader } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

const path = "/v1/keys";

export function keyRoutes({ service, config, clock }: ApiOptions): readonly Route[] {
  return [
    {
      method: "get",
      path,
      auth: "client",
      doc: {
        summary:
          "List the client's access keys and service accounts, oldest first. A user sees its own service accounts, and another key without full access only itself",
        responses: { 200: jsonResponse("The keys, without their secrets", clientKeys) },
      },
      async handle(exchange, grant) {
        const json: ClientKeys = { keys: (await service.keys(grant)).map(listedKeyJson) };
        sendCompressedJson(exchange, json);
      },
    },
    {
      method: "post",
      path,
      auth: "client",
      doc: {
        summary:
          "Create an access key, optionally with a chosen id and secret, and limited by folders, permissions or expiry time. Its secret is returned only once. A user gets a service account, which never has more rights than the user. That of a person from the identity provider expires after 30 days at the latest",
        request: {
          headers: secretIdempotencyHeader,
          body: jsonBody(newKey),
        },
        responses: { 201: jsonResponse("The new key", createdKey) },
        problems: ["invalid-header", "limit-reached", "name-taken"],
      },
      async handle(exchange, grant) {
        const { request, response } = exchange;
        const body = await readJson(exchange, newKey, config.limits);
        const { label, can, endsAt: end, admin: isAdmin } = body;
        const endsAt = end === null ? undefined : Date.parse(end);
        if (endsAt !== undefined && endsAt <= clock.wallMs())
          throw new DepositoError("invalid-body", "endsAt is in the past: give a later time");
        const { key, secret } = await service.addKey(
          grant,
          { label: label ?? undefined, can, ...foldersIn(body), endsAt, id: body.keyId, secret: body.secret, isAdmin },
          {
            credentials: deriveKeyCredentials(idempotencyKeyOf(request), grant.clientId),
            isAborted: () => response.destroyed,
          },
        );
        sendJson(exchange, 201, { ...listedKeyJson(key), secret });
      },
    },
    {
      method: "delete",
      path: `${path}/{id}`,
      auth: "client",
      doc: {
        summary:
          "Revoke an access key. The key and its service accounts stop working, and their requests in flight are aborted. A user may revoke its own service accounts",
        request: {
          params: z.object({ id: clientKey.shape.keyId }),
          headers: idempotencyHeader,
        },
        responses: { 204: { description: "The key was revoked" } },
        problems: ["invalid-header", "key-not-found"],
      },
      async handle(exchange, grant) {
        const keyId = percentDecode(exchange.target.path.slice(`${path}/`.length), "invalid-request");
        await service.removeKey(
          grant,
          keyId,
          requestContextOf(exchange, grant, { name: keyId as FileName, operation: "remove-key" }),
        );
        sendEmpty(exchange, 204);
      },
    },
  ];
}

/** @throws {DepositoError} `invalid-body`, `invalid-name` */
function foldersIn(body: z.output<typeof newKey>): Pick<AccessKey, "folder" | "otherFolders"> {
  if (body.folders !== undefined && body.folder !== "")
    throw new DepositoError("invalid-body", "give either folder or folders, not both");
  const [folder = "", ...otherFolders] = (body.folders ?? [body.folder]).map(prefixOfFolder);
  for (const each of [folder, ...otherFolders]) if (each !== "") parseFileName(each);
  return { folder, otherFolders };
}

/** A service account's row has no `can` or `folder`, so programs that know only those get a summary of its rights. */
function listedKeyJson(key: ListedKey): ClientKey {
  if (key.parent === undefined) return keyJson(key);
  const { user, userDisplayName, parentKey, effectiveRights: rights, prefixCount } = key;
  if (rights === undefined)
    return { ...keyJson(key), folder: `(${prefixCount} prefixes)`, user, userDisplayName, parentKey };
  const folders = prefixesOf(rights);
  return {
    ...keyJson(key),
    folder: folders.length === 0 ? "(none)" : folders.join(", "),
    ...(folders.length > 1 && { folders: [...folders] }),
    user,
    userDisplayName,
    parentKey,
    rights,
  };
}

function keyJson(key: AccessKey): ClientKey {
  const { label, can, endsAt, createdAt, isRoot, isDisabled } = key;
  const folders = foldersOf(key);
  return {
    keyId: publicIdOf(key),
    label: label ?? null,
    can,
    // Programs that know only this field must show neither all files nor just one of the folders.
    folder: folders.join(", "),
    ...(folders.length > 1 && { folders: [...folders] }),
    ...(isRoot && { root: true }),
    ...(isDisabled && { disabled: true }),
    admin: key.parent === undefined && isFullAccess(key),
    endsAt: endsAt === undefined ? null : isoTime(endsAt),
    createdAt: isoTime(createdAt),
    lastUsedAt: lastUseJson(key),
  };
}
