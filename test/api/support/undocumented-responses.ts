/** Detects responses whose status is missing from the OpenAPI document. */

import type { Server, ServerResponse } from "node:http";
import type { ApiResponse } from "../../../node/api/exchange.ts";
import { openApiDocument } from "../../../node/api/http/openapi/openapi-document.ts";
import type { Route } from "../../../node/api/http/route.ts";

/**
 * Cached by the routes and their authentication rules: building a document is slow, and most tests start the same API.
 */
const documents = new Map<string, ReturnType<typeof openApiDocument>["paths"]>();

function pathsOf(routes: readonly Route[]): ReturnType<typeof openApiDocument>["paths"] {
  const key = routes.map(({ method, path, auth }) => `${method} ${path} ${auth}`).join();
  const cached = documents.get(key) ?? openApiDocument(routes.filter(({ path }) => !path.startsWith("/dav"))).paths;
  documents.set(key, cached);
  return cached;
}

/** Collects the responses whose status is not documented for their route, as long as the server runs. */
export function watchUndocumented(routes: readonly Route[], server: Server): ReadonlySet<string> {
  const undocumented = new Set<string>();
  const watch = ({ method = "" }: { method?: string }, response: ServerResponse): void => {
    response.once("finish", () => {
      const { route } = (response as ApiResponse).locals;
      const operations = new Map(Object.entries(pathsOf(routes)?.[route] ?? {}));
      const operation = operations.get(method.toLowerCase()) ?? (method === "HEAD" ? operations.get("get") : undefined);
      const responses: Readonly<Record<string, unknown>> | undefined = operation?.responses;
      if (responses !== undefined && responses[response.statusCode] === undefined)
        undocumented.add(`${method} ${route}: ${response.statusCode}`);
    });
  };
  server.prependListener("request", watch).prependListener("checkContinue", watch);
  return undocumented;
}
