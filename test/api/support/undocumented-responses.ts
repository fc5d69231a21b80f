import type { Server, ServerResponse } from "node:http";
import type { ApiResponse } from "../../../node/api/exchange.ts";
import { openApiDocument } from "../../../node/api/http/openapi/openapi-document.ts";
import type { Route } from "../../../node/api/http/route.ts";

/** By the rules of the routes: making a document takes a while, and most tests start the same API. */
const documents = new Map<string, ReturnType<typeof openApiDocument>["paths"]>();

function pathsOf(routes: readonly Route[]): ReturnType<typeof openApiDocument>["paths"] {
  const key = routes.map(({ method, path, auth }) => `${method} ${path} ${auth}`).join();
  const cached = documents.get(key) ?? openApiDocument(routes).paths;
  documents.set(key, cached);
  return cached;
}

/** Gathers the answers whose status the OpenAPI document does not tell for their route, as long as the server runs. */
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
