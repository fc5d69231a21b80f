/** Lists every route that takes a key, from the routers themselves, so that a new one cannot be overlooked. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { s3Operations } from "../../inputs/support/source-names.ts";
import { adminPath } from "../requests.ts";
import { type Request, startNodes } from "../server.ts";

/** `route` is the server's name for the route that responded. */
export function routeOf({ api, method, path }: Pick<Request, "api" | "method" | "path">, route: string): string {
  if (path.startsWith(adminPath)) return `admin ${method} ${path.slice(adminPath.length).split("?")[0]}`;
  return api === "s3" ? route : `${method} ${route}`;
}

export async function routesForKeys(): Promise<readonly string[]> {
  const nodes = await startNodes();
  await nodes.close();
  // `/dav` is another spelling of `/dav/`.
  const http = nodes.httpRoutes.filter(({ auth, path }) => (auth === "client" || auth === "either") && path !== "/dav");
  const adminCalls = globSync(join(import.meta.dirname, "../../../node/api/s3/admin/*.ts")).flatMap((file) =>
    Array.from(readFileSync(file, "utf8").matchAll(/"([A-Z]+ [\w/-]+)": /g), ([, call]) => `admin ${call}`),
  );
  // A form and a call to STS are recognized before the router.
  return [
    ...http.map(({ method, path }) => `${method.toUpperCase()} ${path}`),
    ...s3Operations(),
    "s3 POST /{bucket}",
    "s3 STS AssumeRole",
    "s3 STS GetCallerIdentity",
    ...adminCalls,
  ];
}
