/**
 * WebDAV (RFC 4918, classes 1 and 2) at `/dav/`. Its methods are routes like those of the HTTP API, and so share their
 * sign-in, limits, errors and records. The OpenAPI document cannot describe them.
 */

import { sendEmpty } from "../../response.ts";
import { clientRoute, openRoute, optimisticRoute } from "../declare-route.ts";
import type { Route, RouteDoc, RouteOptions } from "../route.ts";
import { copy, move } from "./copy-and-move.ts";
import { get, mkcol, put, remove } from "./files.ts";
import { lock, unlock } from "./locks.ts";
import { propfind } from "./propfind.ts";
import { proppatch } from "./proppatch.ts";
import { type DavCall, davRoot } from "./resources.ts";

const reads = ["s3:GetObject", "s3:ListBucket"] as const;
const writes = ["s3:PutObject", "s3:DeleteObject", ...reads] as const;
const withoutBody: RouteDoc = { summary: "WebDAV", responses: {} };
const withBody: RouteDoc = { ...withoutBody, request: { body: { content: {} } } };
const flags = { readsConditions: true } as const;

const capabilities = {
  DAV: "1, 2",
  Allow: "OPTIONS, GET, HEAD, PUT, DELETE, PROPFIND, PROPPATCH, MKCOL, COPY, MOVE, LOCK, UNLOCK",
  // Without this header, Office opens files read-only.
  "MS-Author-Via": "DAV",
  "Content-Length": 0,
};

export function webdavRoutes(options: RouteOptions): readonly Route[] {
  // The routes also serve `/dav`, because Windows drops the final slash of the top folder.
  return [`${davRoot}{name}`, davRoot.slice(0, -1)].flatMap((path) => {
    const route = (
      method: Route["method"],
      actions: Route["actions"],
      doc: RouteDoc,
      handle: (call: DavCall) => Promise<void>,
    ) =>
      clientRoute(`webdav-${method}`, method, path, actions).transfer(
        doc,
        ({ exchange, grant }) => handle({ options, exchange, grant }),
        flags,
      );
    const optimistic = (method: Route["method"], doc: RouteDoc, handle: typeof put) =>
      optimisticRoute(`webdav-${method}`, method, path, writes).transfer(
        doc,
        ({ exchange, grant, confirm }) => handle({ options, exchange, grant, confirm }),
        flags,
      );
    return [
      route("propfind", ["s3:ListBucket", "s3:GetObject"], withBody, propfind),
      route("get", reads, withoutBody, get),
      optimistic("put", withBody, put),
      optimistic("delete", withoutBody, remove),
      route("mkcol", writes, withBody, mkcol),
      route("copy", writes, withoutBody, copy),
      route("move", [...writes, "s3:PutLifecycleConfiguration"], withoutBody, move),
      route("proppatch", writes, withBody, proppatch),
      route("lock", writes, withBody, lock),
      route("unlock", writes, withoutBody, unlock),
      // `OPTIONS` needs no credentials, because Office sends it without any, and gives up if it is refused.
      openRoute("webdav-options", "options", path).transfer(withoutBody, ({ exchange }) =>
        sendEmpty(exchange, 200, capabilities),
      ),
    ];
  });
}
