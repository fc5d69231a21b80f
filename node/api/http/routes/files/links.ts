/**
 * Routes that make and end share links. A link is signed with a temporary key that can only read its file. That key
 * follows the caller's `linkEpoch`, so it outlasts the session that asked for it.
 */

import { type SharedFile, shareLink } from "../../../../../client/operations/share-link.ts";
import { link, linkRequest } from "../../../../../client/wire/session.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import { namedAtOf } from "../../../../catalog/versions/history-entries.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { GuestRefusal } from "../../../../service/request/link-deposits.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { clientRoute } from "../../declare-route.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { fileParameter } from "../../path-parameters.ts";
import type { Route, RouteOptions } from "../../route.ts";
import { addressOnApiPort, addressOnConsoleUrl, linkAddress, s3Url } from "../../s3-url.ts";

type Signer = Pick<SharedFile, "clientId" | "secret" | "token">;

export function linkRoute(options: RouteOptions): Route {
  const { service, config, clock, sessions } = options;
  const signerOf = async (grant: Grant, file: FileRecord, expiresAtMs: number): Promise<Signer> => {
    const limits = { ...grant.sessionLimits, link: { name: file.name, namedAt: namedAtOf(file) } };
    const fingerprint = grant.fingerprintFor(limits);
    const { accessKeyId, ...key } = await sessions.issueKey({ id: grant.publicId, fingerprint, expiresAtMs, limits });
    return { clientId: accessKeyId, ...key };
  };
  return clientRoute("createLink", "post", "/v1/links/{name}", ["s3:GetObject", "s3:PutObject"])
    .describe("Create a link with which anyone can retrieve a file until the link expires. Needs a node with S3")
    .problems("invalid-name", "file-not-found")
    .parameter(fileParameter)
    .body(linkRequest, config.limits)
    .json(201, "The link", link, async ({ exchange, grant, name, body }) => {
      const { request } = exchange;
      const { expiresInSeconds, contentType, throughProxy, atPublicAddress } = body;
      const file = await service.record(grant, name);
      // A guest may be able to reach only the console's port.
      const offered = grant.isGuest ? addressOnApiPort(options, request, true) : linkAddress(options, request);
      const asReached = offered?.isConfigured || throughProxy ? offered : undefined;
      const address = (atPublicAddress ? addressOnConsoleUrl(options) : undefined) ?? asReached;
      const s3 = address?.signedUrl ?? (grant.isGuest ? null : s3Url(options, request.headers.host));
      if (s3 === null) throw new GuestRefusal("links need S3, which this node does not serve: give it an S3 address");
      if (!URL.canParse(s3)) throw new DepositoError("invalid-request", "the Host header is not a valid host");
      // A signature carries its time in whole seconds.
      const nowMs = 1000 * Math.floor(clock.wallMs() / 1000);
      const keySeconds = Math.floor(((grant.key?.endsAt ?? Number.POSITIVE_INFINITY) - nowMs) / 1000);
      const seconds = Math.max(1, Math.min(expiresInSeconds, keySeconds));
      const expiresAtMs = nowMs + 1000 * seconds;
      const signer = await signerOf(grant, file, expiresAtMs);
      const url = shareLink({ s3, base: address?.url, ...signer, name, seconds, contentType, now: new Date(nowMs) });
      return { url, expiresAt: isoTime(expiresAtMs) };
    });
}

export function endLinksRoute({ service }: ApiOptions): Route {
  return clientRoute("endLinks", "delete", "/v1/links", ["s3:GetObject", "s3:PutObject"])
    .describe(
      "End all links to files and folders that nodes have made for the calling user or key. Links that were signed with the secret itself last until it changes",
    )
    .problems("invalid-header", "forbidden")
    .headers(idempotencyHeader)
    .empty("The links have ended", async ({ exchange, grant }) => {
      const context = requestContextOf(exchange, grant, { name: parseFileName("links"), operation: "set" });
      await service.folderLinks.endOwn(grant);
      await service.users.endLinks(grant, context);
    });
}
