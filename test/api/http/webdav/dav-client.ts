/** Sends WebDAV requests to an in-process cluster whose bucket `docs` has a trash. */

import assert from "node:assert/strict";
import { DepositoClient } from "../../../../client/index.ts";
import { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { HttpClient, type HttpRequestOptions } from "../../s3/support/http-client.ts";

type Headers = Record<string, string>;
type Sender = HttpRequestOptions["as"];

export const lockInfo = (scope = "exclusive") =>
  `<D:lockinfo xmlns:D="DAV:"><D:lockscope><D:${scope}/></D:lockscope><D:locktype><D:write/></D:locktype></D:lockinfo>`;
export const setProperties = (xml: string) =>
  `<D:propertyupdate xmlns:D="DAV:"><D:set><D:prop>${xml}</D:prop></D:set></D:propertyupdate>`;

export class DavClient {
  readonly #http: HttpClient;
  readonly #as: Sender;

  constructor(http: HttpClient, as?: Sender) {
    this.#http = http;
    this.#as = as;
  }

  send(method: string, path: string, headers: Headers = {}, body = "") {
    return this.#http.request(method, `/dav/${encodeURI(path).replaceAll("#", "%23")}`, {
      headers,
      body,
      ...(this.#as && { as: this.#as }),
    });
  }

  async status(method: string, path: string, headers: Headers = {}, body = "") {
    return (await this.send(method, path, headers, body)).status;
  }

  async ok(method: string, path: string, headers: Headers = {}, body = "") {
    const response = await this.send(method, path, headers, body);
    assert.ok(response.status < 300, `${method} ${path}: ${response.status} ${response.text}`);
    return response;
  }

  put(path: string, body: string, headers: Headers = {}) {
    return this.ok("PUT", path, headers, body);
  }

  async read(path: string) {
    return (await this.ok("GET", path)).text;
  }

  /** Returns the header with which a request shows the lock's token. */
  async lock(path: string, headers: Headers = {}, scope?: string) {
    return { if: `(${String((await this.ok("LOCK", path, headers, lockInfo(scope))).headers["lock-token"])})` };
  }

  unlock(path: string, held: { if: string }) {
    return this.ok("UNLOCK", path, { "lock-token": held.if.slice(1, -1) });
  }

  /** The paths of a folder's entries, without the folder's own. */
  async list(folder: string, headers: Headers = {}) {
    const { text } = await this.ok("PROPFIND", folder, { depth: "1", ...headers });
    const paths = Array.from(text.matchAll(/<D:response><D:href>\/dav\/([^<]*)/g), ([, path = ""]) =>
      decodeURIComponent(path),
    );
    return paths.slice(1).toSorted();
  }

  async property(path: string, name: string) {
    const body = `<propfind xmlns="DAV:"><prop><${name}/></prop></propfind>`;
    const { text } = await this.ok("PROPFIND", path, { depth: "0" }, body);
    return new RegExp(`<D:${name}>(.*?)</D:${name}>`).exec(text)?.[1];
  }
}

export const to = (path: string) => ({ destination: `https://files.example.com/dav/${encodeURI(path)}` });

export async function openDav(nodes = 1) {
  const cluster = await InProcessCluster.start({ nodes, clusterSecret: "the secret of the cluster" });
  const ports = await Promise.all(Array.from({ length: nodes }, (_, at) => HttpClient.open(cluster, at)));
  const [http, last] = [ports[0] as HttpClient, ports.at(-1) as HttpClient];
  const endpoints = [`http://127.0.0.1:${http.port}`];
  const client = new DepositoClient({
    endpoints,
    clientId: cluster.client,
    secret: cluster.secret,
    confirm: () => true,
  });
  const dav = new DavClient(http);
  await dav.ok("MKCOL", "docs/");
  return {
    cluster,
    http,
    client,
    dav,
    /** A client with a key of its own, on the last node. */
    async withKey(key: Parameters<DepositoClient["addKey"]>[0]) {
      const { keyId, secret } = await client.addKey(key);
      return new DavClient(last, { clientId: keyId, secret });
    },
    put: (...names: string[]) => Array.fromAsync(client.putMany(names.map((name) => ({ name, source: name })))),
    names: async () => (await Array.fromAsync(client.list())).map(({ name }) => name),
    /** The name and size of each earlier version. */
    trash: async () => (await Array.fromAsync(client.versions.list())).map(({ name, size }) => `${name} ${size}`),
  };
}
