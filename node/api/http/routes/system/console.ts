/**
 * HTTP routes that serve the web console: its HTML page, its static assets, the manual and the redirects to it.
 * The page's content security policy limits its API requests to the nodes of this cluster.
 */

import type { OutgoingHttpHeaders } from "node:http";
import { z } from "zod";
import { DepositoError } from "../../../../base/errors.ts";
import type { Exchange } from "../../../exchange.ts";
import type { PageFile, PageOptions } from "../../../pages/page-files.ts";
import { pageLayout, plainPage, sendPlainPage } from "../../../pages/plain-page.ts";
import { send, sendEmpty, varyBy } from "../../../response.ts";
import { type ClusterEndpoints, clusterOrigins } from "../../cluster-origins.ts";
import { openRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";
import { linkAddress, requestedConsoleUrl, type S3UrlOptions, s3Url } from "../../s3-url.ts";

const assetParameter = { schema: z.string(), parse: (name: string) => ({ name }) };

/** `GET /console`, its assets and the redirects to it; none if the console is turned off. */
export function consoleRoutes(options: PageOptions & ClusterEndpoints & S3UrlOptions): readonly Route[] {
  if (options.config?.console === false) return [];
  const { consolePage } = options;
  // The node does not know the path under which a proxy serves it, so `root` is relative to the request.
  const redirect = (routeId: string, path: string, root: string): Route =>
    openRoute(routeId, "get", path)
      .describe("Redirect to the console")
      .respond(
        { 302: { description: "A redirect to `/console`", headers: z.object({ Location: z.string() }) } },
        ({ exchange }) => {
          const Location = `${requestedConsoleUrl(options, exchange.request.host) ?? root}/console`;
          sendEmpty(exchange, 302, { Location, "Cache-Control": "no-cache" });
        },
      );
  const page = { "text/html": { schema: z.string() } };
  return [
    redirect("openNode", "/", "."),
    openRoute("openConsole", "get", "/console")
      .describe("Open the console, a web interface for the cluster and a client's files")
      .respond(
        {
          200: { description: "The page", content: page },
          304: { description: "The browser's copy is current" },
          503: { description: "The console has not been built on this node", content: page },
        },
        async ({ exchange }) => {
          const file = (await consolePage())?.get("index.html");
          const { host } = exchange.request.headers;
          const origins = {
            nodeOrigins: clusterOrigins(options, host),
            s3Origin:
              linkAddress(options, exchange.request) === undefined
                ? URL.parse(s3Url(options, host) ?? "")?.origin
                : "'self'",
          };
          if (file !== undefined)
            return sendPageFile(exchange, file, { ...pageHeaders(file, origins), "Cache-Control": "no-cache" });
          sendPlainPage(exchange, 503, missingPage, "no-store");
        },
      ),
    redirect("redirectFromConsoleFolder", "/console/", ".."),
    openRoute("readConsoleFile", "get", "/console/{file}")
      .describe("Get a static asset of the console")
      .parameter(assetParameter)
      .respond(
        {
          200: { description: "A script, a style sheet, an image or a page of the manual" },
          304: { description: "The browser's copy is current" },
        },
        async ({ exchange, name }) => {
          // Serve `index.html` only at `/console`, where it gets its security policy and is not cached indefinitely.
          const file = name === "index.html" ? undefined : (await consolePage())?.get(name);
          if (file === undefined) throw new DepositoError("no-such-route", "the console has no such file");
          if (name.endsWith(".html")) return sendPlainPage(exchange, 200, manualPage(file), "no-cache");
          // The file name contains a hash of the content, so the file can be cached indefinitely.
          sendPageFile(exchange, file, { "Cache-Control": "public, max-age=31536000, immutable" });
        },
      ),
  ];
}

/**
 * The origins that the page may contact: the cluster's other nodes, and the origin that serves share links.
 */
interface AllowedOrigins {
  readonly nodeOrigins: readonly string[];
  readonly s3Origin: string | undefined;
}

const missingPage = plainPage(
  "The console has not been built yet",
  "<p>This node was started from source, and the console has not been built. <code>npm start</code> builds it within a few seconds while the nodes start; you can also run <code>npm run build</code>. Then reload this page.</p>",
);

/** The build has only the text of the manual's pages (scripts/manual-pages.ts). */
function manualPage({ bytes }: PageFile): string {
  const contents = '<nav aria-label="Manual"><a href="manual.README.html">All pages of the manual</a></nav>';
  return pageLayout("Manual", `<main class="words manual">${contents}${Buffer.from(bytes).toString()}</main>`);
}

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
 * Returns the page's security headers. Deposited files share the page's origin, so the policy allows only the scripts
 * from the build, by hash. Previews use `blob:` URLs. Images that could act as documents use `data:` URLs, which have
 * no origin. Streamed media and paged documents load from share links, which are sandboxed unless their type is inert.
 */
function pageHeaders({ bytes }: PageFile, { nodeOrigins, s3Origin }: AllowedOrigins): OutgoingHttpHeaders {
  const scripts = [
    ...Buffer.from(bytes)
      .toString()
      .matchAll(/ integrity="(sha256-[\w+/=]+)"/g),
  ].map(([, hash]) => `'${hash}'`);
  // The guest of a link may reach only this port, so its share links have the page's own origin.
  const linkSources = s3Origin === undefined ? [] : [...new Set(["'self'", s3Origin])];
  return {
    "Content-Security-Policy": [
      "default-src 'none'",
      `script-src ${scripts.join(" ") || "'none'"}`,
      "style-src 'self'",
      "img-src 'self' blob: data:",
      ["media-src blob:", ...linkSources].join(" "),
      `frame-src ${linkSources.join(" ") || "'none'"}`,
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
