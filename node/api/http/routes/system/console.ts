import type { OutgoingHttpHeaders } from "node:http";
import { z } from "zod";
import { DepositoError } from "../../../../base/errors.ts";
import type { Exchange } from "../../../exchange.ts";
import { send, sendEmpty, varyBy } from "../../../response.ts";
import { type ClusterEndpoints, clusterOrigins } from "../../cluster-origins.ts";
import type { PageFile, PageOptions } from "../../pages/page-files.ts";
import { plainPage, sendPlainPage } from "../../pages/plain-page.ts";
import type { Route } from "../../route.ts";
import { type S3UrlOptions, s3Url } from "../../s3-url.ts";

/** `GET /console`, its files, and the redirects to it. The page sends requests only to the nodes of its group. */
export function consoleRoutes(options: PageOptions & ClusterEndpoints & S3UrlOptions): readonly Route[] {
  const { consolePage } = options;
  const page = { "text/html": { schema: z.string() } };
  return [
    {
      method: "get",
      path: "/",
      auth: "none",
      doc: {
        summary: "Find the console from the address alone",
        responses: { 302: { description: "To /console", headers: z.object({ Location: z.string() }) } },
      },
      handle: (exchange) => sendEmpty(exchange, 302, { Location: "/console", "Cache-Control": "no-cache" }),
    },
    {
      method: "get",
      path: "/console",
      auth: "none",
      doc: {
        summary: "Open the console: the cluster and a client's files, as a page for people",
        responses: {
          200: { description: "The page", content: page },
          304: { description: "The browser's copy is current" },
          503: { description: "This node was installed without it", content: page },
        },
      },
      async handle(exchange) {
        const file = (await consolePage())?.get("index.html");
        const { host } = exchange.request.headers;
        const origins = {
          nodeOrigins: clusterOrigins(options, host),
          s3Origin: URL.parse(s3Url(options, host) ?? "")?.origin,
        };
        if (file !== undefined)
          return sendPageFile(exchange, file, { ...pageHeaders(file, origins), "Cache-Control": "no-cache" });
        sendPlainPage(exchange, 503, missingPage, "no-store");
      },
    },
    {
      method: "get",
      path: "/console/{file}",
      auth: "none",
      doc: {
        summary: "Read a part of the console",
        request: { params: z.object({ file: z.string() }) },
        responses: {
          200: { description: "A script, a style sheet or a picture" },
          304: { description: "The browser's copy is current" },
        },
      },
      async handle(exchange) {
        const name = exchange.target.path.slice("/console/".length);
        // `index.html` is served only at `/console`, with its security policy and without caching for ever.
        const file = name === "index.html" ? undefined : (await consolePage())?.get(name);
        if (file === undefined) throw new DepositoError("no-such-route", "the console has no such part");
        // The file's name has the hash of its content.
        sendPageFile(exchange, file, { "Cache-Control": "public, max-age=31536000, immutable" });
      },
    },
  ];
}

/** Of the group's other consoles, and of the files that this node shares. */
interface AllowedOrigins {
  readonly nodeOrigins: readonly string[];
  readonly s3Origin: string | undefined;
}

const missingPage = plainPage(
  "The console is not there yet",
  "<p>This node was started from source, and the page has not been built. <code>npm start</code> builds it while the nodes start, in some seconds; <code>npm run build</code> does, too. Then load this page again.</p>",
);

function sendPageFile(exchange: Exchange, file: PageFile, headers: OutgoingHttpHeaders): void {
  const { request, response } = exchange;
  varyBy(response, "Accept-Encoding");
  const common = { ...headers, ETag: file.etag };
  if (request.headers["if-none-match"]?.includes(file.etag) === true) return sendEmpty(exchange, 304, common);
  const isGzipped = request.acceptsEncodings("gzip") !== false;
  send(exchange, {
    status: 200,
    headers: { ...common, "Content-Type": file.contentType, ...(isGzipped ? { "Content-Encoding": "gzip" } : {}) },
    body: isGzipped ? file.gzipped : file.bytes,
  });
}

/**
 * Allows only the scripts that the page was built with, by their hashes, because deposited files have the same origin.
 * Previews are `blob:` addresses, or `data:` ones, which belong to no origin, for pictures that could be documents. What is
 * played or read page by page comes from the origin of shared files, in which it may be a document.
 */
function pageHeaders({ bytes }: PageFile, { nodeOrigins, s3Origin }: AllowedOrigins): OutgoingHttpHeaders {
  const scripts = [
    ...Buffer.from(bytes)
      .toString()
      .matchAll(/ integrity="(sha256-[\w+/=]+)"/g),
  ].map(([, hash]) => `'${hash}'`);
  return {
    "Content-Security-Policy": [
      "default-src 'none'",
      `script-src ${scripts.join(" ") || "'none'"}`,
      "style-src 'self'",
      "img-src 'self' blob: data:",
      ["media-src blob:", ...(s3Origin === undefined ? [] : [s3Origin])].join(" "),
      `frame-src ${s3Origin ?? "'none'"}`,
      "font-src 'self'",
      ["connect-src 'self'", ...nodeOrigins].join(" "),
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
      "require-trusted-types-for 'script'",
      "trusted-types 'none'",
    ].join("; "),
    "Cross-Origin-Opener-Policy": "same-origin",
    "Permissions-Policy": "camera=(), geolocation=(), microphone=()",
  };
}
