import { z } from "zod";
import {
  type PublicFolderJson,
  type PublicFolders,
  publicFolder,
  publicFolders,
  publishing,
} from "../../../../client/public-folders.ts";
import { DepositoError } from "../../../base/errors.ts";
import { bucketOf } from "../../../catalog/folders/folder.ts";
import type { FileName } from "../../../catalog/names.ts";
import { type Publication, type PublicName, parsePublicName } from "../../../catalog/publications.ts";
import { forbidden } from "../../../depot/allowed.ts";
import type { Grant } from "../../../depot/grant.ts";
import type { Asked } from "../../../depot/types.ts";
import { askedBy } from "../../asked.ts";
import type { ApiOptions } from "../../context.ts";
import { type Exchange, fileNameOf } from "../../exchange.ts";
import { sendEmpty, sendJson } from "../../reply.ts";
import { documents, repeatable } from "../descriptions.ts";
import { jsonBody, readJson } from "../json-body.ts";
import type { Route } from "../route.ts";
import { s3Url } from "../s3-url.ts";

const path = "/v1/public-folders";
const params = z.object({
  name: z.string().meta({ description: "The folder, with / at its end", example: "photos/" }),
});

/** What the client shows to everyone: `GET /v1/public-folders`, `PUT` and `DELETE /v1/public-folders/{name}`. */
export function publicFolderRoutes(options: ApiOptions): readonly Route[] {
  const { depot, config } = options;
  const jsonOf = ({ request }: Exchange, grant: Grant, each: Publication): PublicFolderJson => {
    const { folder, name, indexPage = null, errorPage = null } = each;
    const { reads = [], lists = [], aclEpoch } = depot.publications.access(grant, each) ?? {};
    const url = addressOf(name, s3Url(options, request.headers.host), config.s3?.domains);
    const list = lists.includes("");
    const files = reads.includes("*") ? "all" : reads.length > 0 || aclEpoch !== undefined ? "some" : "none";
    return { folder, name, url, files, list, indexPage, errorPage };
  };
  return [
    {
      method: "get",
      path,
      auth: "client",
      describe: {
        summary: "List the folders that the client shows to everyone",
        responses: { 200: documents("All of them, in the order of their names", publicFolders) },
      },
      async handle(exchange, grant) {
        const all = await depot.publications.list(grant);
        const json: PublicFolders = { folders: all.map((each) => jsonOf(exchange, grant, each)) };
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "put",
      path: `${path}/{name}`,
      auth: "client",
      describe: {
        summary: "Let everyone read the files of a folder, without credentials",
        request: { params, headers: repeatable, body: jsonBody(publishing) },
        responses: { 200: documents("What everyone may do there from now on", publicFolder) },
        problems: ["name-taken", "limit-reached", "invalid-header", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const folder = folderOf(exchange);
        const { name, list, indexPage, errorPage } = await readJson(exchange, publishing, config.limits);
        const standing = (await depot.publications.list(grant)).find((each) => each.folder === folder);
        const publicName = parsePublicName(name ?? standing?.name ?? folder.slice(0, -1));
        if (publicName === undefined)
          throw new DepositoError(
            "invalid-body",
            `name: 3 to 63 lower-case letters, digits, dots and hyphens are needed`,
          );
        const { blocks = [] } = depot.buckets.settings(grant, bucketOf(folder));
        if (blocks.includes("BlockPublicPolicy") || blocks.includes("RestrictPublicBuckets"))
          throw new DepositoError(
            "forbidden",
            "S3's block of public access to this bucket forbids it: delete that first",
          );
        const terms = { reads: ["*"], lists: list ? [""] : null, isListedByAcl: null, policy: null };
        const change = { name: publicName, ...terms, indexPage: indexPage ?? null, errorPage: errorPage ?? null };
        const said = JSON.stringify([name, list, indexPage, errorPage]);
        const made = await depot.publications.set(grant, folder, change, askedOf(exchange, grant, folder, said));
        if (made === undefined) throw forbidden("not publish it: it was unpublished meanwhile");
        sendJson(exchange, 200, jsonOf(exchange, grant, made));
      },
    },
    {
      method: "delete",
      path: `${path}/{name}`,
      auth: "client",
      describe: {
        summary: "Show a folder, and the folders in it, to nobody else any more; their public names are free again",
        request: { params, headers: repeatable },
        responses: { 204: { description: "It is private" } },
      },
      async handle(exchange, grant) {
        const folder = folderOf(exchange);
        await depot.publications.set(grant, folder, { name: null }, askedOf(exchange, grant, folder, "private"));
        sendEmpty(exchange, 204);
      },
    },
  ];
}

function askedOf(exchange: Exchange, grant: Grant, name: FileName, said: string): Asked {
  return askedBy(exchange, grant, { name, verb: "set", said });
}

/** Where everyone finds a folder: at a host of its own where there is a domain for it, so that its pages are ordinary ones. */
function addressOf(name: PublicName, s3: string | null, [domain]: readonly string[] = []): string | null {
  if (s3 === null) return null;
  const url = new URL(`/${name}/`, s3);
  // No certificate covers hosts of further levels.
  if (domain === undefined || (name.includes(".") && url.protocol === "https:")) return url.href;
  url.hostname = `${name}.${domain}`;
  url.pathname = "/";
  return url.href;
}

/** @throws {DepositoError} `invalid-name` */
function folderOf(exchange: Exchange): FileName {
  const folder = fileNameOf(exchange, `${path}/`);
  if (folder.endsWith("/")) return folder;
  throw new DepositoError("invalid-name", `a folder is needed, with / at its end: ${folder}/`);
}
