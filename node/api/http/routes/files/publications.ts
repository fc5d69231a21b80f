/**
 * HTTP routes to publish, unpublish and list a client's public folders. Anyone can read a public folder without
 * credentials, under its public name at the S3 port.
 */

import { z } from "zod";
import {
  type PublicFolderJson,
  type PublicFolders,
  publicFolder,
  publicFolders,
  publishing,
} from "../../../../../client/publish-wire.ts";
import { DepositoError, hasCode } from "../../../../base/errors.ts";
import { bucketOf } from "../../../../catalog/folders/folder.ts";
import { readableFiles } from "../../../../catalog/folders/public-access.ts";
import { type FileName, type PublicName, parseFileName } from "../../../../catalog/model/names.ts";
import { type Publication, parsePublicName } from "../../../../catalog/tables/publications.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { forbidden, requireConfigure } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import { type Exchange, fileNameOf } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendEmpty, sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { s3Url } from "../../s3-url.ts";

const path = "/v1/public-folders";
const params = z.object({
  name: z.string().meta({ description: "The folder, ending in `/`", example: "photos/" }),
});

export function publicationRoutes(options: ApiOptions): readonly Route[] {
  const { service, config } = options;
  const jsonOf = async ({ request }: Exchange, grant: Grant, publication: Publication): Promise<PublicFolderJson> => {
    const { folder, name } = publication;
    const access = service.publications.access(grant, publication);
    const { reads = [], lists = [], writes = [], aclEpoch, indexPage = null, errorPage = null } = access ?? {};
    const url = publicUrlOf(name, s3Url(options, request.headers.host), config.s3?.domains);
    const list = lists.includes("");
    const readable = access === undefined ? "none" : readableFiles(access);
    const hasExceptions = readable !== "none" && access?.hasExceptions === true;
    const files = hasExceptions ? "some" : readable;
    const details = {
      ...(files !== "all" && { patterns: [...reads], hasAcls: aclEpoch !== undefined }),
      ...(files !== "all" && access?.blocksNewAcls === true && { blocksNewAcls: true }),
      ...(!list && lists.length > 0 && { listedPrefixes: [...lists] }),
      ...(hasExceptions && { hasExceptions }),
      ...(writes.length > 0 && { writePatterns: [...writes] }),
    };
    const frontPage = (await hasPublicIndexPage(service, publication)) ? "index-page" : list ? "listing" : "none";
    return { folder, name, url, frontPage, files, list, ...details, indexPage, errorPage };
  };
  return [
    {
      method: "get",
      path,
      auth: "client",
      doc: {
        summary: "List the public folders",
        responses: {
          200: jsonResponse(
            "The public folders that reach any name on which the caller has a right, ordered by name. One that the caller may not change has only the patterns and prefixes that reach those names, and no pages",
            publicFolders,
          ),
        },
      },
      async handle(exchange, grant) {
        const publications = await service.publications.list(grant);
        const json: PublicFolders = {
          folders: await Promise.all(publications.map((publication) => jsonOf(exchange, grant, publication))),
        };
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "put",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary: "Publish a folder, so that anyone can read its files without credentials",
        request: { params, headers: idempotencyHeader, body: jsonBody(publishing) },
        responses: { 200: jsonResponse("The public access that is now in effect", publicFolder) },
        problems: ["name-taken", "limit-reached", "invalid-header", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const folder = folderOf(exchange);
        const { name, list, indexPage, errorPage } = await readJson(exchange, publishing, config.limits);
        requireConfigure(grant, folder, "publish folders");
        const existing = (await service.publications.list(grant)).find((publication) => publication.folder === folder);
        const publicName = parsePublicName(name ?? existing?.name ?? folder.slice(0, -1));
        if (publicName === undefined)
          throw new DepositoError("invalid-body", "name: must be 3 to 63 lower-case letters, digits, dots and hyphens");
        const { blocks = [] } = service.buckets.settings(grant, bucketOf(folder));
        if (blocks.includes("BlockPublicPolicy") || blocks.includes("RestrictPublicBuckets"))
          throw new DepositoError(
            "forbidden",
            "this bucket's S3 public access block forbids publishing: delete the block first",
          );
        const access = { reads: ["*"], lists: list ? [""] : null, isListedByAcl: null, policy: null };
        const change = { name: publicName, ...access, indexPage: indexPage ?? null, errorPage: errorPage ?? null };
        const fingerprint = JSON.stringify([name, list, indexPage, errorPage]);
        const context = requestContextOf(exchange, grant, { name: folder, operation: "set", fingerprint });
        const published = await service.publications.set(grant, folder, change, context);
        if (published === undefined) throw forbidden("not publish the folder: a concurrent request unpublished it");
        sendJson(exchange, 200, await jsonOf(exchange, grant, published));
      },
    },
    {
      method: "delete",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary: "Unpublish a folder and its subfolders, and release their public names",
        request: { params, headers: idempotencyHeader },
        responses: { 204: { description: "The folder is private" } },
      },
      async handle(exchange, grant) {
        const folder = folderOf(exchange);
        const context = requestContextOf(exchange, grant, { name: folder, operation: "set", fingerprint: "private" });
        await service.publications.set(grant, folder, { name: null }, context);
        sendEmpty(exchange, 204);
      },
    },
  ];
}

/** Whether an anonymous reader gets the index page of the folder itself. */
async function hasPublicIndexPage(service: Service, publication: Publication): Promise<boolean> {
  const { name, folder, indexPage } = publication;
  const grant = indexPage === undefined ? undefined : await service.publications.anonymousGrant(name);
  if (grant === undefined) return false;
  try {
    await service.record(grant, parseFileName(folder + indexPage));
    return true;
  } catch (error) {
    if (hasCode(error, "file-not-found") || hasCode(error, "invalid-name") || hasCode(error, "forbidden")) return false;
    throw error;
  }
}

/**
 * Returns the URL of a public folder. If an S3 domain is configured, the folder gets its own host name, so that its
 * pages work like those of an ordinary website.
 */
function publicUrlOf(name: PublicName, s3: string | null, [domain]: readonly string[] = []): string | null {
  if (s3 === null) return null;
  const url = new URL(`${name}/`, s3.replace(/\/?$/, "/"));
  // A wildcard certificate covers only one label, so over HTTPS a name with dots needs a path-style URL.
  if (domain === undefined || (name.includes(".") && url.protocol === "https:")) return url.href;
  url.hostname = `${name}.${domain}`;
  url.pathname = "/";
  return url.href;
}

/** @throws {DepositoError} `invalid-name` */
function folderOf(exchange: Exchange): FileName {
  const folder = fileNameOf(exchange, `${path}/`);
  if (folder.endsWith("/")) return folder;
  throw new DepositoError("invalid-name", `a folder name must end with /, as in ${folder}/`);
}
