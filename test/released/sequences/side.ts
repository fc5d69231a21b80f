/** One of the two servers of a comparison, with the client that owns its files. */

import { registerClient } from "../../../cli/local/cluster-api.ts";
import { Connection, type Credentials, type Request, type Response } from "../../model/server.ts";
import { succeeded } from "../answers.ts";
import type { Build } from "../builds.ts";
import { type BuildServer, startBuild } from "../server.ts";

const isRead = ({ method }: Request): boolean => method === "GET" || method === "HEAD";

/** A purge or a revert may be refused halfway. A refused public ACL may still reserve its public name. */
export const mayHaveChanged = (request: Request, response: Response): boolean =>
  !isRead(request) &&
  (succeeded(response) ||
    request.headers?.["x-amz-acl"] === "public-read" ||
    /^\/v1\/(?:purges|reverts|versions)/.test(request.path));

/** Before 0.7, a right on all files had an empty prefix, and not `/`. */
function inWordsOf({ name }: Build, request: Request): Request {
  const { path, body } = request;
  if (!/^0\.[56]\./.test(name) || !path.startsWith("/v1/users") || typeof body !== "string") return request;
  return { ...request, body: body.replaceAll('"prefix":"/"', '"prefix":""') };
}

export class Side {
  readonly server: BuildServer;
  readonly owner: Credentials;
  readonly #connections: Readonly<Record<Request["api"], Connection>>;
  readonly #reads = new Map<string, Response>();
  readonly #build: Build;
  #sentCount = 0;

  private constructor(build: Build, server: BuildServer, owner: Credentials) {
    this.#build = build;
    this.server = server;
    this.owner = owner;
    this.#connections = { http: new Connection(server.ports.http), s3: new Connection(server.ports.s3) };
  }

  static async start(scope: Parameters<typeof startBuild>[0], build: Build): Promise<Side> {
    const config = { trustedProxies: ["127.0.0.1"], s3: { linksOnApiPort: true } };
    const server = await startBuild(scope, build, { config });
    const side = new Side(build, server, await registerClient(`http://127.0.0.1:${server.ports.http}`));
    for (const connection of Object.values(side.#connections)) scope.after(() => connection.close());
    return side;
  }

  async sendAs(request: Request, as: Credentials | undefined): Promise<Response> {
    const headers = {
      ...request.headers,
      // The models wait a minute between steps to stay below the limits for one address. A real clock cannot.
      "x-forwarded-for": `127.0.1.${this.#sentCount++ % 251}`,
      ...(request.by === "operator" && { authorization: `Bearer ${this.server.adminToken}` }),
    };
    const response = await this.#connections[request.api].send(
      { ...inWordsOf(this.#build, request), headers },
      as,
      Date.now(),
    );
    if (mayHaveChanged(request, response)) this.forgetReads();
    return response;
  }

  /** Sends as the owner, unless the request is anonymous. A read is repeated only after a change. */
  async send(request: Request): Promise<Response> {
    const key = `${request.by} ${request.method} ${request.path}`;
    const response =
      this.#reads.get(key) ?? (await this.sendAs(request, request.by === "anonymous" ? undefined : this.owner));
    if (isRead(request)) this.#reads.set(key, response);
    return response;
  }

  forgetReads(): void {
    this.#reads.clear();
  }
}
