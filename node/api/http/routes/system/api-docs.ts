/** HTTP routes that serve the API's reference documentation, as an OpenAPI 3.1 document and as an HTML page. */

import { z } from "zod";
import { clientAddressOf } from "../../../admission/attempt-limit.ts";
import { largeResponseBytes, type RequestQueue } from "../../../admission/request-queue.ts";
import type { Exchange } from "../../../exchange.ts";
import { sendPlainPage } from "../../../pages/plain-page.ts";
import { sendCompressedJson } from "../../../response.ts";
import { openRoute } from "../../declare-route.ts";
import type { ApiDocument } from "../../openapi/document-types.ts";
import type { Route } from "../../route.ts";

/** `GET /openapi.json` and `GET /docs` for `routes`. Their code is loaded on first use, since few nodes ever need it. */
export function apiDocsRoutes(routes: readonly Route[], largeRequests: RequestQueue): readonly Route[] {
  let built: Promise<ApiDocument> | undefined;
  const document = () =>
    (built ??= import("../../openapi/openapi-document.ts").then(
      ({ openApiDocument }) => openApiDocument(routes) as unknown as ApiDocument,
    ));
  let page: string | undefined;
  return [
    openRoute("readApiDocument", "get", "/openapi.json")
      .describe("Get the OpenAPI document of this API")
      .respond(
        {
          200: {
            description: "The OpenAPI 3.1 document",
            content: { "application/json": { schema: z.looseObject({}) } },
          },
        },
        async ({ exchange }) => {
          await largeRequests.acquire(clientAddressOf(exchange.request), exchange.response, largeResponseBytes);
          const servers = [{ url: serverUrlOf(exchange.request) }];
          sendCompressedJson(exchange, { ...(await document()), servers }, { "Cache-Control": "no-cache" });
        },
      ),
    openRoute("readApiPage", "get", "/docs")
      .describe("Get the API reference as an HTML page")
      .respond(
        { 200: { description: "The page", content: { "text/html": { schema: z.string() } } } },
        async ({ exchange }) => {
          await largeRequests.acquire(clientAddressOf(exchange.request), exchange.response, largeResponseBytes);
          page ??= (await import("../../openapi/docs-page.ts")).docsPage(await document());
          sendPlainPage(exchange, 200, page, "no-cache");
        },
      ),
  ];
}

/**
 * Returns the default base URL for generated clients. Falls back to `/`, which OpenAPI resolves against the document's
 * own URL.
 */
function serverUrlOf({ protocol, host }: Exchange["request"]): string {
  const url = `${protocol}://${host}`;
  return URL.canParse(url) && new URL(url).host === host ? url : "/";
}
