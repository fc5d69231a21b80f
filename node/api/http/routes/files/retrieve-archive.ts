/** HTTP routes for bulk downloads: they stream many files, selected by prefix or by name, as one tar or zip archive. */

import { create as contentDisposition } from "content-disposition";
import { ZipWriter } from "../../../../../client/archive/zip-writer.ts";
import { retrieveArchiveQuery, selectionQuery, selectionRequest } from "../../../../../client/wire/batch.ts";
import { type FileName, parseFileName } from "../../../../catalog/model/names.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import { requireThroughout } from "../../../../service/request/permissions.ts";
import type { Service } from "../../../../service/service.ts";
import type { Exchange } from "../../../exchange.ts";
import { readAheadOf, reserveArchiveMemory } from "../../batch/archive-memory.ts";
import { type ArchiveResponse, ArchiveSender } from "../../batch/archive-sender.ts";
import { TarWriter } from "../../batch/archive-writer.ts";
import { parseOrRefuse } from "../../batch/item-refusals.ts";
import { clientRoute } from "../../declare-route.ts";
import { setPartialHeader } from "../../json/partial-mark.ts";
import type { Route, RouteDoc, RouteOptions } from "../../route.ts";

const mediaTypes = { tar: "application/x-tar", zip: "application/zip" } as const;

/**
 * A download lists its names in pages of this many for each file that it may read ahead. So a download with little
 * memory also holds a small page: 62 names instead of 992.
 */
const namesPerReadAhead = 31;
const maxSelectionBytes = 2 * 1024 * 1024;

export function retrieveArchiveRoutes(options: RouteOptions): readonly Route[] {
  const send = async (
    exchange: Exchange,
    grant: Grant,
    archive: Omit<ArchiveResponse, "writer" | "headers" | "readAhead">,
    { format, title }: { readonly format: keyof typeof mediaTypes; readonly title: string },
  ) => {
    const headers = {
      "Content-Type": mediaTypes[format],
      "Content-Disposition": contentDisposition(`${title.toWellFormed() || "files"}.${format}`),
    };
    const writer = format === "zip" ? new ZipWriter("utc") : new TarWriter();
    const readAhead = readAheadOf(exchange);
    await new ArchiveSender(options, exchange, grant, { ...archive, writer, headers, readAhead }).send();
  };
  return [
    clientRoute("retrieveArchive", "get", "/v1/archive", ["s3:ListBucket", "s3:GetObject"])
      .describe("Download all files whose names start with a prefix, as one archive")
      .problems("file-lost", "customer-key-needed", "encryption-key-missing", "not-enough-nodes")
      .query(retrieveArchiveQuery)
      .respond(archiveResponses, async ({ exchange, grant, query }) => {
        const { prefix, format } = query;
        requireThroughout(grant, ["list", "get"], prefix);
        setPartialHeader(exchange.response, grant, prefix);
        await reserveArchiveMemory(options, exchange, grant);
        const folder = prefix.replace(/(?<!\/)\/+$/, "");
        // As in the CLI, the files under `a/photos/` appear in the archive under `photos/`.
        const prefixLength = folder.lastIndexOf("/") + 1;
        const names = listNames(options.service, exchange, grant, prefix);
        await send(
          exchange,
          grant,
          { names, prefixLength, isChecked: false },
          { format, title: folder.slice(prefixLength) },
        );
      }),
    clientRoute("retrieveSelection", "post", "/v1/archive/selection", ["s3:GetObject", "s3:PutObject"])
      .describe("Download the named files as one archive")
      .problems(
        "invalid-name",
        "file-not-found",
        "file-lost",
        "customer-key-needed",
        "encryption-key-missing",
        "not-enough-nodes",
      )
      .query(selectionQuery)
      .guard(({ exchange, grant }) => reserveArchiveMemory(options, exchange, grant, maxSelectionBytes))
      .body(selectionRequest, { ...options.config.limits, maxBytes: maxSelectionBytes })
      .respond(archiveResponses, async ({ exchange, grant, query, body }) => {
        const { format, checked } = query;
        const { names: texts, folder } = body;
        const names = texts.map(parseFileName);
        // With `checked`, the archive skips unreadable files. Otherwise a missing or forbidden name must fail the
        // request now, before the response starts.
        if (!checked)
          for (const name of names) {
            await grant.pacer?.next();
            await options.service.record(grant, name);
          }
        const prefixLength = names.every((name) => isValidWithoutPrefix(folder, name)) ? folder.length : 0;
        const archive = { names, prefixLength, isChecked: checked };
        await send(exchange, grant, archive, { format, title: folder.split("/").at(-2) ?? "" });
      }),
  ];
}

/**
 * Whether `name` starts with `prefix` and is still a valid name without it. A remainder such as `/file` or `../file`
 * would be extracted outside the target directory.
 */
function isValidWithoutPrefix(prefix: string, name: string): boolean {
  const rest = parseOrRefuse(() => parseFileName(name.slice(prefix.length)));
  return name.startsWith(prefix) && typeof rest === "string";
}

async function* listNames(
  service: Pick<Service, "list">,
  exchange: Exchange,
  grant: Grant,
  prefix: string,
): AsyncGenerator<FileName> {
  const { response } = exchange;
  const limit = namesPerReadAhead * readAheadOf(exchange);
  for (let after: string | undefined, isFirst = true; isFirst || after !== undefined; isFirst = false) {
    const isAborted = () => response.destroyed;
    const page = await service.list({ grant, prefix, delimiter: undefined, after, limit, isAborted });
    for (const { name } of page.records) yield name;
    after = page.next;
  }
}

const bytes = { schema: { type: "string", format: "binary" } } as const;
const archiveResponses: RouteDoc["responses"] = {
  200: {
    description:
      "The archive, including names, modification times and permissions. If reading a file fails midway, the connection is aborted. The header `Deposito-Partial: true` says that the caller may not list every name under the prefix",
    content: { [mediaTypes.tar]: bytes, [mediaTypes.zip]: bytes },
  },
};
