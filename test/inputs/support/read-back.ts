/** Checks that data stored by a request with a bad value causes no fault when it is read later. */

import { s3Request } from "../requests/s3.ts";
import type { Account, KeyKind } from "./account.ts";
import { allowedOrigin } from "./watched-node.ts";
import type { RequestSpec } from "./write-request.ts";

/** Reads what an accepted request may have stored, through every route that shows it. Returns the faults. */
export async function readBack(account: Account, change: RequestSpec): Promise<readonly string[]> {
  const faults: string[] = [];
  const read = async (spec: RequestSpec, kind: KeyKind = "owner") => {
    const { response, faults: readFaults, sent } = await account.send(spec, kind);
    faults.push(
      ...readFaults.map((fault) => `afterwards ${sent.slice(0, sent.indexOf(" HTTP/")).slice(0, 200)} ${fault}`),
    );
    return response;
  };
  const s3 = (operation: string, rest = {}) => s3Request(account, operation, rest);

  if (/\/v1\/(?:clients|keys)/.test(change.route)) {
    await read({ route: "GET /v1/clients/{id}", params: { id: account.clientId } }, "operator");
    await read({ route: "GET /v1/keys" });
    return faults;
  }

  const list = await read({ route: "GET /v1/records" });
  if (list.status !== 200) return [...faults, `afterwards the list of files returned ${list.status}`];
  const { records } = JSON.parse(Buffer.from(list.body, "latin1").toString()) as { records: readonly Listed[] };
  const newest = records.filter(({ name }) => !name.endsWith("/")).toSorted((a, b) => b.version - a.version)[0];
  const name = (newest?.name ?? account.fileName).replaceAll("%", "%25");
  const object = { params: { bucket: "all-files", key: name } };
  const page = { params: { key: name.slice(account.bucket.length + 1) }, headers: { origin: allowedOrigin } };
  await read({ route: "GET /v1/files/{name}", params: { name } });
  await read(s3("GET /{bucket}/{key}", { ...object, headers: { "x-amz-checksum-mode": "ENABLED" } }));
  await read(s3("GET /{bucket}/{key}", page), "anonymous");

  if (change.route.includes(" /dav/")) {
    const folder = name.replace(/[^/]*$/, "");
    await read({ route: "PROPFIND /dav/{name}", params: { name: folder }, headers: { depth: "1" } });
  }

  const [subresource] = Object.keys(change.query ?? {});
  if (change.route.startsWith("s3 PUT") && change.query?.[subresource ?? ""] === "")
    await read(s3(`GET ${change.route.slice("s3 PUT ".length)}?${subresource}`, { params: change.params }));

  if (/^s3 PUT \/\{bucket\}$|\/v1\/(?:rules|public-folders)/.test(change.route)) {
    await read({ route: "GET /v1/rules" });
    await read({ route: "GET /v1/public-folders" });
    await read(s3("GET /{bucket}?lifecycle"));
    await read(s3("GET /{bucket}/"), "anonymous");
    await read(s3("GET /{bucket}/{key}", { params: { key: "missing" } }), "anonymous");
    const preflight = { origin: allowedOrigin, "access-control-request-method": "GET" };
    await read(s3("OPTIONS /{bucket}/{key}", { headers: preflight }), "anonymous");
    await read(s3("PUT /{bucket}/{key}", { body: "new content" }));
    await read({ route: "GET /v1/versions" });
  } else if (subresource === "uploads" || subresource === "uploadId") {
    await read(s3("GET /{bucket}?uploads"));
  } else {
    await read({ route: "GET /v1/versions/{name}", params: { name } });
    await read(s3("GET /{bucket}?versions", { query: { metadata: "true" } }));
    for (const format of ["tar", "zip"]) await read({ route: "GET /v1/archive", query: { format, prefix: name } });
  }
  return faults;
}

interface Listed {
  readonly name: string;
  readonly version: number;
}
