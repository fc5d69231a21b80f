import { create as contentDisposition } from "content-disposition";
import { archiveOutQuery, selectionQuery, selectionRequest } from "../../../../client/many-wire.ts";
import { type FileName, parseFileName } from "../../../catalog/names.ts";
import type { Grant } from "../../../depot/grant.ts";
import type { Depot } from "../../../depot/types.ts";
import type { ApiOptions } from "../../context.ts";
import type { Exchange } from "../../exchange.ts";
import type { HttpMetrics } from "../../http-metrics.ts";
import type { WaitingLine } from "../../waiting-line.ts";
import { jsonBody, readJson } from "../json-body.ts";
import { orRefused } from "../many/among-refused.ts";
import { TarWriter } from "../many/archive-writer.ts";
import { type ArchiveAnswer, ArchiveSender, sentArchiveBytes } from "../many/send-archive.ts";
import { ZipWriter } from "../many/zip.ts";
import type { Description, Route } from "../route.ts";
import { readQuery } from "../validation.ts";

const mediaTypes = { tar: "application/x-tar", zip: "application/zip" } as const;

const namesAtOnce = 1000;
const mostNamesBytes = 2 * 1024 * 1024;

/** `GET /v1/archive` and `POST /v1/archive/selection`: many files as one archive. */
export function archiveOutRoutes(options: ApiOptions, metrics: HttpMetrics, long: WaitingLine): readonly Route[] {
  const enter = (exchange: Exchange, { clientId }: Grant) => long.enter(clientId, exchange.response, sentArchiveBytes);
  const send = async (
    exchange: Exchange,
    grant: Grant,
    answer: Omit<ArchiveAnswer, "writer" | "headers">,
    { format, title }: { readonly format: keyof typeof mediaTypes; readonly title: string },
  ) => {
    const headers = {
      "Content-Type": mediaTypes[format],
      "Content-Disposition": contentDisposition(`${title.toWellFormed() || "files"}.${format}`),
    };
    const writer = format === "zip" ? new ZipWriter() : new TarWriter();
    await new ArchiveSender(options, exchange, grant, { ...answer, writer, headers }).send(metrics);
  };
  return [
    {
      method: "get",
      path: "/v1/archive",
      auth: "client",
      describe: {
        summary: "Retrieve all files whose names begin with a prefix, as one archive",
        request: { query: archiveOutQuery },
        responses: answers,
        problems: ["file-lost", "not-enough-nodes"],
      },
      async handle(exchange, grant) {
        const { prefix, format } = readQuery(exchange, archiveOutQuery);
        await enter(exchange, grant);
        const folder = prefix.replace(/\/+$/, "");
        // As the command line has it: what lies below `a/photos/` comes as the folder `photos`.
        const cut = folder.lastIndexOf("/") + 1;
        const names = namesBelow(options.depot, exchange, grant, prefix);
        await send(exchange, grant, { names, cut, isChecked: false }, { format, title: folder.slice(cut) });
      },
    },
    {
      method: "post",
      path: "/v1/archive/selection",
      auth: "client",
      describe: {
        summary: "Retrieve the files of these names, as one archive",
        request: { query: selectionQuery, body: jsonBody(selectionRequest) },
        responses: answers,
        problems: ["invalid-name", "file-not-found", "file-lost", "not-enough-nodes"],
      },
      async handle(exchange, grant) {
        const { format, checked } = readQuery(exchange, selectionQuery);
        const { uploadIdleMs } = options.config.limits;
        await enter(exchange, grant);
        const { names: texts, folder } = await readJson(exchange, selectionRequest, {
          uploadIdleMs,
          maxBytes: mostNamesBytes,
        });
        const names = texts.map(parseFileName);
        if (!checked) for (const name of names) await options.depot.record(grant, name);
        const cut = names.every((name) => isNameBehind(folder, name)) ? folder.length : 0;
        const answer = { names: inTurn(names), cut, isChecked: checked };
        await send(exchange, grant, answer, { format, title: folder.split("/").at(-2) ?? "" });
      },
    },
  ];
}

/** Whether a name is one without its beginning, too: `/file` and `../file` would lie outside the folder where they are unpacked. */
function isNameBehind(beginning: string, name: string): boolean {
  const rest = orRefused(() => parseFileName(name.slice(beginning.length)));
  return name.startsWith(beginning) && typeof rest === "string";
}

async function* inTurn(names: readonly FileName[]): AsyncGenerator<FileName> {
  yield* names;
}

async function* namesBelow(
  depot: Pick<Depot, "list">,
  { response }: Exchange,
  grant: Grant,
  prefix: string,
): AsyncGenerator<FileName> {
  for (let after: string | undefined, isFirst = true; isFirst || after !== undefined; isFirst = false) {
    const hasLeft = () => response.destroyed;
    const page = await depot.list({ grant, prefix, delimiter: undefined, after, limit: namesAtOnce, hasLeft });
    for (const { name } of page.records) yield name;
    after = page.next;
  }
}

const bytes = { schema: { type: "string", format: "binary" } } as const;
const answers: Description["responses"] = {
  200: {
    description: "The archive, with names, times and modes. Where a file cannot be read on, the connection breaks",
    content: { [mediaTypes.tar]: bytes, [mediaTypes.zip]: bytes },
  },
};
