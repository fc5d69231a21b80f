/** The interface of a server that sequences run against, and its implementation by an in-process cluster. */

import assert from "node:assert/strict";
import { once } from "node:events";
import type { Server as HttpServer, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { Client } from "undici";
import type { AuthorJson } from "../../client/wire/author.ts";
import { localSessionTokens } from "../../node/api/admission/session-tokens.ts";
import type { ApiResponse } from "../../node/api/exchange.ts";
import { createApi } from "../../node/api/http/api.ts";
import type { Route } from "../../node/api/http/route.ts";
import type { IdentityProvider } from "../../node/api/identity/identity-provider.ts";
import { HttpMetrics } from "../../node/api/observability/http-metrics.ts";
import { defaultApiLimits } from "../../node/api/options.ts";
import { createS3Server } from "../../node/api/s3/server.ts";
import { ShareLinks } from "../../node/api/server/share-links.ts";
import type { NodeId } from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { silentLogger as logger } from "../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import { LifecycleScanner } from "../../node/maintenance/leader/lifecycle-scanner.ts";
import { remoteAssignment } from "../../node/maintenance/leader/remote-assignment.ts";
import { UploadExpiry } from "../../node/maintenance/leader/upload-expiry.ts";
import { VersionExpiry } from "../../node/maintenance/leader/version-expiry.ts";
import { RequestLatencies } from "../../node/service/cluster/request-latencies.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { simulatedLocation } from "../storage/test-disks.ts";
import { InProcessCluster } from "../support/in-process-cluster.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { nodeStatus } from "../support/node-status.ts";
import { type HeldTransfer, holdTransfer } from "./held-transfer.ts";
import { addRemote } from "./remote.ts";
import { type Actor, dayMs, idleUploadsDays, keyFolders, nodeCount } from "./steps.ts";

export interface Request {
  readonly api: "s3" | "http";
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** What the signature is for, if not S3. */
  readonly service?: "sts";
  readonly by?: Actor | "operator";
}

export interface Response {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
}

export interface Server {
  /** The server has neither the HTTP API nor a test clock. */
  readonly isS3Only: boolean;
  readonly clientId: string;
  send(request: Request): Promise<Response>;
  /** Advances the clock and returns the new time. */
  advance(ms: number): number;
  /** Returns the events since the last call, as `ObjectCreated:Put alpha/a`. */
  takeEvents?(): readonly string[];
  /** The actor that an author in a response stands for. */
  actorOf?(author: AuthorJson): Request["by"];
  /** Resolves when the leader has applied all rules. */
  maintain(): Promise<void>;
  close(): Promise<void>;
}

/** A server of this project, which also takes the credentials of users. */
export interface Nodes extends Server {
  readonly owner: Credentials;
  readonly httpRoutes: readonly Route[];
  /** `route` is the name of the route that responded, as in the metrics. */
  sendAs(request: Request, as: Credentials | undefined): Promise<Response & { readonly route: string }>;
  /** Opens a response that does not end. */
  listen(request: Request, as: Credentials): Promise<Stream & { readonly route: string }>;
  /** Starts a download or an upload, and stalls it. */
  hold(request: Request, as: Credentials): Promise<HeldTransfer>;
  /** Fires the timers that are due within `ms`, which `advance` does not. */
  fireTimers(ms: number): void;
  /** Opens the temporary key that has signed a link. No reader of the link can do that. */
  keyOfLink(link: URL): Promise<Credentials>;
  /** Grows with each change to the catalog. */
  changeCount(): number;
}

export interface Stream {
  readonly status: number;
  /** Returns what has arrived since the last call. */
  read(): string;
}

export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
  /** Set for a temporary key, which only S3 takes. */
  readonly token?: string;
}

const basicAuthorization = ({ clientId, secret }: Credentials) => ({
  authorization: `Basic ${btoa(`${clientId}:${secret}`)}`,
});

/** A connection to a local port. */
export class Connection {
  readonly #client: Client;
  readonly #streams: Client[] = [];
  readonly #port: number;
  readonly #reset: boolean;

  /** If `reset` is set, each request uses a new connection. */
  constructor(port: number, reset = false) {
    this.#reset = reset;
    this.#port = port;
    this.#client = new Client(`http://127.0.0.1:${port}`);
  }

  #headersOf(
    { api, method, path, headers = {}, body = "", service }: Request,
    as: Credentials | undefined,
    nowMs: number,
  ) {
    let fields = headers;
    if (as !== undefined && api === "http") fields = { ...headers, ...basicAuthorization(as) };
    if (as !== undefined && api === "s3") {
      const signed = { ...headers, ...(as.token !== undefined && { "x-amz-security-token": as.token }) };
      fields = signRequest({
        ...as,
        method,
        url: path,
        headers: signed,
        body,
        port: this.#port,
        nowMs,
        ...(service && { service }),
      });
    }
    return fields;
  }

  async send(request: Request, as: Credentials | undefined, nowMs: number): Promise<Response> {
    const { method, path, body = "" } = request;
    const response = await this.#client.request({
      method,
      path,
      headers: this.#headersOf(request, as, nowMs),
      body: body === "" ? null : body,
      reset: this.#reset,
    });
    return { status: response.statusCode, headers: response.headers, text: await response.body.text() };
  }

  async listen(request: Request, as: Credentials, nowMs: number): Promise<Stream> {
    const client = new Client(`http://127.0.0.1:${this.#port}`, { bodyTimeout: 0 });
    this.#streams.push(client);
    const { statusCode, body } = await client.request({
      method: "GET",
      path: request.path,
      headers: this.#headersOf(request, as, nowMs),
    });
    const chunks: Buffer[] = [];
    // `close` aborts the stream.
    body.on("data", (chunk: Buffer) => chunks.push(chunk)).on("error", () => undefined);
    return { status: statusCode, read: () => Buffer.concat(chunks.splice(0)).toString() };
  }

  hold(server: HttpServer, request: Request, as: Credentials, nowMs: number): Promise<HeldTransfer> {
    const headers = { host: `127.0.0.1:${this.#port}`, ...this.#headersOf(request, as, nowMs) };
    return holdTransfer(server, `${request.method} ${request.path}`, headers);
  }

  async close(): Promise<void> {
    await Promise.all([this.#client, ...this.#streams].map((client) => client.destroy()));
  }
}

/** The body of `POST /v1/keys` for each actor that has a restricted key. */
export const restrictedKeys = [
  ["folder", { can: "write", keyId: "folder-key", folders: keyFolders.folder }],
  ["several", { can: "write", folders: keyFolders.several }],
  ["adder", { can: "add" }],
] as const;

const adminToken = "the token of an operator, for tests";
/** Shared by all clusters, because deriving its key is slow. */
const sessions = localSessionTokens();

interface NodesOptions {
  readonly hasRemote?: boolean;
  /** With a provider, the owner is the root key, because people share its client. */
  readonly identity?: IdentityProvider | undefined;
}

/** Starts three nodes with one client and its restricted keys. The first node serves the HTTP API and S3. */
export async function startNodes({ hasRemote = false, identity }: NodesOptions = {}): Promise<Nodes> {
  // Time jumps by days without firing timers, because some would fire millions of times.
  const startMs = Date.parse("2030-01-01T12:00:00Z");
  let wallMs = startMs;
  const clock = Object.assign(new ManualClock(), { wallMs: () => wallMs, monotonicMs: () => wallMs - startMs });
  const options = {
    nodes: nodeCount,
    clusterSecret: "the secret of the cluster",
    clock,
    newLocation: simulatedLocation,
    remoteTuning: { packBytes: 1000, partBytes: 1000 },
  };
  // `close` stops the nodes. A test hook would keep thousands of clusters in memory.
  const cluster = await InProcessCluster.start(options, { after: () => undefined } as unknown as TestContext);
  const { id: self, service, replication } = cluster.node(0);
  await service.setStoreSettings({ idleUploadsMs: idleUploadsDays * dayMs });
  const moveBytes = hasRemote ? await addRemote(cluster) : undefined;
  const unused = () => assert.fail("no step uses it");
  const shared = {
    self,
    service,
    replication,
    readiness: () => replication.readiness(),
    clock,
    logger,
    latencies: new RequestLatencies(clock),
    requests: service.requests.local,
    traffic: { after: () => [] },
    invitations: { issue: unused },
    backup: unused,
    confirmBackup: unused,
    config: {
      adminToken,
      registration: "open",
      trustedProxies: ["127.0.0.1"],
      s3: { linksOnApiPort: true },
      limits: { maxFileBytes: 2 ** 30, uploadIdleMs: 30_000 },
    } as const,
    onFatal: (error: unknown) => void cluster.fatal.push(error),
    limits: defaultApiLimits,
    shareLinks: new ShareLinks(),
    sessions,
    identity,
  };
  const api = createApi({ ...shared, metrics: createMetrics(), consolePage: async () => undefined });
  const servers = [
    api.server,
    createS3Server({
      ...shared,
      metrics: createMetrics(),
      httpMetrics: new HttpMetrics(createMetrics()),
      random: systemRandom,
      settings: { domains: [], storageClasses: {}, publicAcls: true },
      defaultReplicas: 2,
    }),
  ] as const;
  await Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening")));
  const [http, s3] = servers.map((server) => new Connection((server.address() as AddressInfo).port)) as [
    Connection,
    Connection,
  ];
  let lastResponse: ServerResponse | undefined;
  for (const server of servers) server.on("request", (_, response) => (lastResponse = response));
  const withRoute = <T>(response: T) => ({ ...response, route: (lastResponse as ApiResponse).locals.route ?? "" });
  const root = identity && (await service.ensureRootKey(undefined));
  const owner = { clientId: root?.id ?? cluster.client, secret: root?.generatedSecret ?? cluster.secret };
  const keys = new Map<Request["by"], Credentials>([["owner", owner]]);
  const signIn = async (key: Credentials): Promise<Credentials> => {
    const { text } = await http.send({ api: "http", method: "POST", path: "/v1/sessions" }, key, wallMs);
    return { ...key, secret: (JSON.parse(text) as { token: string }).token };
  };
  const send = async ({ by = "owner", ...request }: Request) => {
    const key = keys.get(by);
    // A session token must have exactly the rights of its key.
    const credentials = key && by === "folder" && request.api === "http" ? await signIn(key) : key;
    const headers = { ...request.headers, ...(by === "operator" && { authorization: `Bearer ${adminToken}` }) };
    return (request.api === "s3" ? s3 : http).send({ ...request, headers }, credentials, wallMs);
  };
  for (const [actor, key] of restrictedKeys) {
    const headers = { "content-type": "application/json" };
    const { text } = await send({ api: "http", method: "POST", path: "/v1/keys", headers, body: JSON.stringify(key) });
    const { keyId, secret } = JSON.parse(text) as { keyId: string; secret: string };
    keys.set(actor, { clientId: keyId, secret });
  }
  const gossipOf = (node: NodeId) => ({
    status: nodeStatus(node, { freeBytes: 1e12, takesBytes: true }),
    lastSeenWallMs: 0,
    alive: true,
  });
  const events: string[] = [];
  replication.events.listen((applied) => events.push(...applied.map(({ name, file }) => `${name} ${file}`)));
  const leader = { cluster: replication, gossipOf, limits: { minFreeBytes: 0 }, clock };
  return {
    isS3Only: false,
    clientId: root?.grant.clientId ?? cluster.client,
    owner,
    httpRoutes: api.routes,
    send,
    sendAs: async (request, as) => withRoute(await (request.api === "s3" ? s3 : http).send(request, as, wallMs)),
    listen: async (request, as) => withRoute(await (request.api === "s3" ? s3 : http).listen(request, as, wallMs)),
    hold: (request, as) =>
      request.api === "s3" ? s3.hold(servers[1], request, as, wallMs) : http.hold(servers[0], request, as, wallMs),
    fireTimers: (ms) => clock.advance(ms),
    async keyOfLink({ searchParams }) {
      const [clientId = ""] = String(searchParams.get("X-Amz-Credential")).split("/");
      const token = String(searchParams.get("X-Amz-Security-Token"));
      const { secret } = (await sessions.openKey(clientId, token)) ?? assert.fail("the link has no temporary key");
      return { clientId, secret, token };
    },
    actorOf({ type, id }) {
      if (type === "anonymous") return type;
      if (type === (root === undefined ? "client" : "root")) return "owner";
      return (
        [...keys].find(([, { clientId }]) => type === "key" && clientId === id)?.[0] ?? assert.fail(`${type} ${id}`)
      );
    },
    takeEvents: () => events.splice(0),
    changeCount: () => replication.applied,
    advance: (ms) => (wallMs += ms),
    async maintain() {
      // New scanners start without a pause. One pass may create work for the next.
      for (let applied = -1; applied !== replication.applied;) {
        applied = replication.applied;
        const assignRemotes = remoteAssignment(leader);
        while (await assignRemotes());
        for (const Job of [LifecycleScanner, UploadExpiry, VersionExpiry]) {
          const job = new Job({
            ...leader,
            snapshotCatalog: async () => replication.catalog.snapshot(),
            signal: new AbortController().signal,
            jobs: cluster.node(0).jobs,
          });
          while (await job.step());
        }
        await moveBytes?.();
      }
    },
    async close() {
      await Promise.all([http.close(), s3.close()]);
      await Promise.all(servers.map((server) => once(server.close(), "close")));
      await cluster.stop();
    },
  };
}
