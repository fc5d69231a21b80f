/**
 * HTTP routes to publish, unpublish and list a client's public folders. Anyone can read a public folder without
 * credentials, under its public name at the S3 port.
 */

import { z } from "zod";
import { foldersQuery } from "../../../../../client/wire/list-page.ts";
import { type PublicFolderJson, publicFolder, publicFolders, publishing } from "../../../../../client/wire/publish.ts";
import { DepositoError, hasCode } from "../../../../base/errors.ts";
import { bucketOf } from "../../../../catalog/folders/folder.ts";
import { readableFiles } from "../../../../catalog/folders/public-access.ts";
import { type FileName, type PublicName, parseFileName } from "../../../../catalog/model/names.ts";
import { type Publication, parsePublicName } from "../../../../catalog/tables/publications.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { forbidden, requireConfigure } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { clientRoute } from "../../declare-route.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { restOfPath } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { s3Url } from "../../s3-url.ts";

const path = "/v1/public-folders";
const folderParameter = restOfPath(
  z.string().meta({ description: "The folder, ending in `/`", example: "photos/" }),
  (text) => ({ folder: parseFolder(text) }),
);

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
    clientRoute("listPublicFolders", "get", path, ["s3:PutBucketPolicy"])
      .describe("List the public folders")
      .query(foldersQuery)
      .longJson(
        "The public folders that reach any name on which the caller has a right, ordered by name. One that the caller may not change has only the patterns and prefixes that reach those names, and no pages",
        publicFolders,
        async ({ exchange, grant, query }) => {
          const { entries, next } = await service.publications.list(grant, query);
          return {
            folders: jsonArray(entries, (publication) => jsonOf(exchange, grant, publication)),
            next,
            ...(!grant.knowsAllFolders && { isPartial: true }),
          };
        },
      ),
    clientRoute("publishFolder", "put", `${path}/{name}`, ["s3:PutBucketPolicy"])
      .describe("Publish a folder, so that anyone can read its files without credentials")
      .problems("name-taken", "limit-reached", "invalid-header", "precondition-failed")
      .headers(idempotencyHeader)
      .parameter(folderParameter)
      .consent()
      .body(publishing, config.limits)
      .json(200, "The public access that is now in effect", publicFolder, async (call) => {
        const { exchange, grant, folder, body, consent } = call;
        const { name, list, indexPage, errorPage } = body;
        requireConfigure(grant, folder, "publish folders");
        const existing = grant.isClosed(folder) ? undefined : service.buckets.row(grant, folder)?.publication;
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
        const published = await service.publications.set(grant, folder, change, { ...context, consent });
        if (published === undefined) throw forbidden("not publish the folder: a concurrent request unpublished it");
        return await jsonOf(exchange, grant, published);
      }),
    clientRoute("unpublishFolder", "delete", `${path}/{name}`, ["s3:DeleteBucketPolicy"])
      .describe("Unpublish a folder and its subfolders, and release their public names")
      .headers(idempotencyHeader)
      .parameter(folderParameter)
      .empty("The folder is private", async ({ exchange, grant, folder }) => {
        const context = requestContextOf(exchange, grant, { name: folder, operation: "set", fingerprint: "private" });
        await service.publications.set(grant, folder, { name: null }, context);
      }),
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
function parseFolder(text: string): FileName {
  const folder = parseFileName(text);
  if (folder.endsWith("/")) return folder;
  throw new DepositoError("invalid-name", `a folder name must end with /, as in ${folder}/`);
}
