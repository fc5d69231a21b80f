/** Routes that create, list and end links to folders, and the one with which a guest asks what its link is for. */

import { defaultLinkLimitBytes } from "../../../../../client/base/folder-links.ts";
import {
  createdFolderLink,
  deletedFolderQuery,
  type FolderLinkJson,
  folderLink,
  folderLinkList,
  folderLinkRequest,
  folderLinksQuery,
  type OwnLinkJson,
  ownLink,
} from "../../../../../client/wire/folder-links.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { leftBytesOf } from "../../../../catalog/apply/prechecks.ts";
import { type FileName, parseFileName, prefixOfFolder } from "../../../../catalog/model/names.ts";
import { isLink, type LinkKey, publicIdOf } from "../../../../catalog/tables/access-keys.ts";
import { deriveKeyCredentials } from "../../../../service/access/derived-credentials.ts";
import type { ListedLink } from "../../../../service/access/folder-links.ts";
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
import { requestedOrigin } from "../../s3-url.ts";

const path = "/v1/folder-links";

export function folderLinkRoutes({ service, config }: ApiOptions): readonly Route[] {
  const linkJson = (link: ListedLink): FolderLinkJson => {
    const id = publicIdOf(link);
    const lastUsedAt = lastUseJson({ usedAt: service.lastUseOf(id), createdAt: link.createdAt }) ?? undefined;
    return { id, ...ownLinkJson(link), createdAt: isoTime(link.createdAt), madeBy: link.maker, lastUsedAt };
  };
  return [
    clientRoute("createFolderLink", "post", path, ["s3:ListBucket", "s3:GetObject", "s3:PutObject"])
      .describe(
        "Create a link with which anyone can see a folder, or upload to it. The link has only those rights that its maker has now and had when making it",
      )
      .problems("invalid-header", "invalid-name", "limit-reached", "bucket-not-found")
      .headers(secretIdempotencyHeader)
      .consent()
      .body(folderLinkRequest, config.limits)
      .json(
        201,
        "The new link",
        createdFolderLink,
        async ({ exchange: { request, response }, grant, body, consent }) => {
          const folder = prefixOfFolder(body.folder);
          if (folder === "") throw new DepositoError("invalid-name", "a link cannot cover all files: give a folder");
          // The prefix `trip` would also cover `trip-private/`.
          if (!parseFileName(folder).endsWith("/"))
            throw new DepositoError("invalid-name", `a link's folder must end in a slash: give ${folder}/`);
          if (config.console === false)
            throw new DepositoError(
              "forbidden",
              "a link opens the console, which is turned off on this node: turn it on",
            );
          const base = config.consoleUrl ?? requestedOrigin(request);
          if (base === undefined) throw new DepositoError("invalid-request", "the Host header is not a valid host");
          const { link, secret } = await service.folderLinks.create(
            grant,
            {
              ...body,
              folder,
              limitBytes: body.limitBytes ?? (body.kind === "upload" ? defaultLinkLimitBytes : undefined),
            },
            {
              credentials: deriveKeyCredentials(idempotencyKeyOf(request), `the links of ${grant.keyId}`),
              isAborted: () => response.destroyed,
              consent,
            },
          );
          // A browser sends no fragment, so the secret reaches no proxy's log.
          const url = `${base}/console#/link/${publicIdOf(link)}.${secret}`;
          return { ...linkJson(link), url, isAddressConfigured: config.consoleUrl !== undefined };
        },
      ),
    clientRoute("listFolderLinks", "get", path, [])
      .describe("List the links to folders that have not expired, oldest first. A user sees its own")
      .query(folderLinksQuery)
      .longJson("The links, without their secrets", folderLinkList, async ({ grant, query }) => {
        await service.requests.gatherUses(grant.clientId);
        const { items, next } = service.folderLinks.page(grant, query);
        return { links: jsonArray(items, linkJson), next };
      }),
    clientRoute("endFolderLink", "delete", `${path}/{id}`, [])
      .describe("End a link to a folder, and abort its transfers. A user may end its own")
      .problems("invalid-header", "key-not-found")
      .headers(idempotencyHeader)
      .parameter(pathSegment(folderLink.shape.id, (id) => ({ id })))
      .empty("The link has ended", ({ exchange, grant, id }) => {
        const context = requestContextOf(exchange, grant, { name: id as FileName, operation: "remove-key" });
        return service.folderLinks.end(grant, id, context);
      }),
    clientRoute("endLinksOfFolder", "delete", path, ["s3:DeleteObject"])
      .describe(
        "After deleting a folder: end all users' links to it and to its subfolders. A link stays if its folder still has a file, or if the caller may not delete there. Empty folders inside a bucket are also unpublished, if the caller may do that",
      )
      .query(deletedFolderQuery)
      .empty("The links have ended", async ({ grant, query }) => {
        await service.folderLinks.endWithFolder(grant, query.folder);
        await service.publications.endWithFolder(grant, query.folder);
      }),
    clientRoute("readOwnLink", "get", "/v1/link", [])
      .describe("With the id and the secret of a link to a folder: say what the link is for")
      .problems("key-not-found")
      .json(200, "The link", ownLink, ({ grant: { key } }) => {
        if (key !== undefined && isLink(key)) return ownLinkJson(key);
        throw new DepositoError(
          "key-not-found",
          "these credentials are not a link's: send the id and the secret in its URL",
        );
      }),
  ];
}

function ownLinkJson(key: LinkKey): OwnLinkJson {
  const { link, endsAt, receivedBytes = 0 } = key;
  const { kind, folder, limitBytes } = link;
  const limit = limitBytes !== undefined && { limitBytes, receivedBytes, leftBytes: leftBytesOf(key) };
  return { kind, folder, expiresAt: isoTime(endsAt), ...limit };
}
