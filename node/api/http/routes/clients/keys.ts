/**
 * HTTP routes to list, create and revoke a client's access keys. An access key is an additional id and secret that can
 * be limited to folders, to certain permissions or by an expiry time.
 */

import type { z } from "zod";
import {
  type ClientKey,
  clientKey,
  clientKeys,
  createdKey,
  keyRequest,
  keysQuery,
} from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { type FileName, parseFileName, prefixOfFolder } from "../../../../catalog/model/names.ts";
import { prefixesOf } from "../../../../catalog/model/rights.ts";
import { type AccessKey, foldersOf, isFullAccess, publicIdOf } from "../../../../catalog/tables/access-keys.ts";
import { type ListedKey, type NewKey, usesRightsOnly } from "../../../../service/access/access-keys.ts";
import { deriveKeyCredentials } from "../../../../service/access/derived-credentials.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { clientRoute } from "../../declare-route.ts";
import { lastUseJson } from "../../json/last-use-json.ts";
import { idempotencyHeader, secretIdempotencyHeader } from "../../openapi/common-schemas.ts";
import { pathSegment } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";

const path = "/v1/keys";
const keyParameter = pathSegment(clientKey.shape.keyId, (keyId) => ({ keyId }));

export function keyRoutes({ service, config, clock }: ApiOptions): readonly Route[] {
  return [
    clientRoute("listKeys", "get", path, [])
      .describe(
        "List the client's access keys and service accounts, oldest first. A user sees its own service accounts, and another key without full access only itself",
      )
      .problems("key-not-found")
      .query(keysQuery)
      .longJson("The keys, without their secrets", clientKeys, async ({ grant, query }) => {
        await service.requests.gatherUses(grant.clientId);
        const { items, next } = service.keysPage(grant, query);
        return { keys: jsonArray(items, listedKeyJson), next };
      }),
    clientRoute("makeKey", "post", path, [])
      .describe(
        "Create an access key, optionally with a chosen id and secret, and limited by folders, permissions or expiry time. Its secret is returned only once. A user gets a service account, which never has more rights than the user. That of a person from the identity provider expires after 30 days at the latest",
      )
      .problems("invalid-header", "limit-reached", "name-taken")
      .headers(secretIdempotencyHeader)
      .body(keyRequest, config.limits)
      .json(201, "The new key", createdKey, async ({ exchange, grant, body }) => {
        const { request, response } = exchange;
        const { label, endsAt: end, admin: isAdmin } = body;
        const endsAt = end === null ? undefined : Date.parse(end);
        if (endsAt !== undefined && endsAt <= clock.wallMs())
          throw new DepositoError("invalid-body", "endsAt is in the past: give a later time");
        const { key, secret } = await service.addKey(
          grant,
          { label: label ?? undefined, ...rightsIn(body), endsAt, id: body.keyId, secret: body.secret, isAdmin },
          {
            credentials: deriveKeyCredentials(idempotencyKeyOf(request), grant.clientId),
            isAborted: () => response.destroyed,
          },
        );
        return { ...listedKeyJson(key), secret };
      }),
    clientRoute("removeKey", "delete", `${path}/{id}`, [])
      .describe(
        "Revoke an access key. The key and its service accounts stop working, and their requests in flight are aborted. A user may revoke its own service accounts",
      )
      .problems("invalid-header", "key-not-found")
      .headers(idempotencyHeader)
      .parameter(keyParameter)
      .empty("The key was revoked", ({ exchange, grant, keyId }) =>
        service.removeKey(
          grant,
          keyId,
          requestContextOf(exchange, grant, { name: keyId as FileName, operation: "remove-key" }),
        ),
      ),
  ];
}

/** @throws {DepositoError} `invalid-body`, `invalid-name` */
function rightsIn(body: z.output<typeof keyRequest>): Pick<NewKey, "can" | "folder" | "otherFolders" | "byFolder"> {
  const { can, folder, folders, admin, rights, denied } = body;
  if (can !== "custom" && rights === undefined && denied === undefined) return { can, ...foldersIn(body) };
  if (rights !== undefined && can === "custom" && folder === undefined && folders === undefined && admin !== true)
    return { ...usesRightsOnly, byFolder: { rights, denied: denied ?? [] } };
  throw new DepositoError(
    "invalid-body",
    'can: "custom" needs rights, and takes no folder, folders or admin. Other values of can take no rights or denied',
  );
}

function foldersIn(body: z.output<typeof keyRequest>): Pick<AccessKey, "folder" | "otherFolders"> {
  if (body.folders !== undefined && body.folder !== undefined)
    throw new DepositoError("invalid-body", "give either folder or folders, not both");
  const [folder = "", ...otherFolders] = (body.folders ?? [body.folder ?? "/"]).map(prefixOfFolder);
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
    denied: key.denied,
  };
}

function keyJson(key: ListedKey): ClientKey {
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
    madeBy: key.madeBy?.name,
    exceptions: key.exceptions,
    endsAt: endsAt === undefined ? null : isoTime(endsAt),
    createdAt: isoTime(createdAt),
    lastUsedAt: lastUseJson(key),
  };
}
