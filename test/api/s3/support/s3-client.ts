/** A test client for the S3 API of an in-process node. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingHttpHeaders, type IncomingMessage, request, type Server } from "node:http";
import { text } from "node:stream/consumers";
import { after } from "node:test";
import { localSessionTokens } from "../../../../node/api/admission/session-tokens.ts";
import type { AuditLog } from "../../../../node/api/observability/audit-log.ts";
import { HttpMetrics } from "../../../../node/api/observability/http-metrics.ts";
import { type AdmissionControl, type ApiLimits, defaultApiLimits } from "../../../../node/api/options.ts";
import { createS3Server } from "../../../../node/api/s3/server.ts";
import { systemRandom } from "../../../../node/base/random-source.ts";
import { silentLogger } from "../../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../../node/base/telemetry/metrics.ts";
import { RequestLatencies } from "../../../../node/service/cluster/request-latencies.ts";
import type { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";
import { signRequest } from "./sign-request.ts";

export interface S3Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export interface S3RequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** The credentials to use. Defaults to the cluster's client. */
  readonly as?: { readonly clientId: string; readonly secret: string; readonly token?: string };
  /** The service to sign for. Defaults to `s3`. */
  readonly service?: "sts";
}

/** Shared by all servers, as by the nodes of a cluster. */
export const sessions = localSessionTokens();

/** Serves the S3 API of one node and sends signed requests to it. */
export class S3Client {
  readonly #cluster: InProcessCluster;
  readonly #server: Server;
  readonly fatal: unknown[] = [];
  readonly latencies: RequestLatencies;
  readonly metrics = createMetrics();
  port = 0;

  private constructor(
    cluster: InProcessCluster,
    at: number,
    limits: Partial<ApiLimits>,
    admission?: AdmissionControl,
    audit?: AuditLog,
    trustedProxies: readonly string[] = [],
    monitoring: { readonly metrics?: "admin"; readonly publicMetrics?: true } = {},
    corsOrigins?: readonly string[],
    corsCredentials?: boolean,
    publicAcls = true,
  ) {
    const { id, service, replication, metrics } = cluster.node(at);
    const unused = () => {
      throw new Error("unexpected call from the S3 server");
    };
    const { clock } = cluster;
    this.#cluster = cluster;
    this.latencies = new RequestLatencies(clock);
    this.#server = createS3Server({
      service,
      clock,
      random: systemRandom,
      self: id,
      replication,
      readiness: () => replication.readiness(),
      latencies: this.latencies,
      requests: service.requests.local,
      traffic: { after: unused },
      invitations: { issue: unused },
      backup: unused,
      confirmBackup: unused,
      config: {
        adminToken: "",
        trustedProxies,
        registration: "open",
        metrics: monitoring.metrics ?? "open",
        limits: { maxFileBytes: 2 ** 40, uploadIdleMs: 30_000 },
      },
      metrics,
      httpMetrics: new HttpMetrics(this.metrics),
      logger: silentLogger,
      onFatal: (error) => this.fatal.push(error),
      limits: { ...defaultApiLimits, ...limits },
      admission,
      audit,
      sessions,
      settings: {
        domains: ["s3.test"],
        storageClasses: { ONEZONE_IA: 1 },
        publicMetrics: monitoring.publicMetrics,
        corsOrigins,
        corsCredentials,
        publicAcls,
      },
      defaultReplicas: 2,
    });
  }

  /** The server is closed after the calling test, suite or file. */
  static async open(
    cluster: InProcessCluster,
    at: number,
    limits: Partial<ApiLimits> = {},
    admission?: AdmissionControl,
    audit?: AuditLog,
  ): Promise<S3Client> {
    return await S3Client.#listen(new S3Client(cluster, at, limits, admission, audit));
  }

  /** Like `open`, but the node treats this client as a trusted proxy. */
  static async openAsProxy(cluster: InProcessCluster, at: number): Promise<S3Client> {
    return await S3Client.#listen(new S3Client(cluster, at, {}, undefined, undefined, ["loopback"]));
  }

  /** Like `open`, with the settings for who may read the metrics. */
  static async openMonitored(
    cluster: InProcessCluster,
    monitoring: { readonly metrics?: "admin"; readonly publicMetrics?: true },
  ): Promise<S3Client> {
    return await S3Client.#listen(new S3Client(cluster, 0, {}, undefined, undefined, [], monitoring));
  }

  /** Like `open`, with `s3.corsOrigins`. */
  static async openForOrigins(
    cluster: InProcessCluster,
    origins: readonly string[],
    corsCredentials?: boolean,
  ): Promise<S3Client> {
    return await S3Client.#listen(new S3Client(cluster, 0, {}, undefined, undefined, [], {}, origins, corsCredentials));
  }

  /** Like `open`, but without `s3.publicAcls`, which the other clients set so that tests of ACLs need no set-up. */
  static async openWithDefaultAcls(cluster: InProcessCluster): Promise<S3Client> {
    return await S3Client.#listen(
      new S3Client(cluster, 0, {}, undefined, undefined, [], {}, undefined, undefined, false),
    );
  }

  static async #listen(client: S3Client): Promise<S3Client> {
    client.port = await listenOnFreePort(client.#server);
    after(() => assert.deepEqual(client.fatal, []));
    return client;
  }

  /** Sends a signed request. `url` is sent verbatim. */
  async request(method: string, url: string, options: S3RequestOptions = {}): Promise<S3Response> {
    return await this.send(method, url, { ...options, headers: this.sign(method, url, options) });
  }

  /** Like `request`, but adds no signature. */
  async send(
    method: string,
    url: string,
    { headers = {}, ...options }: Omit<S3RequestOptions, "as"> = {},
  ): Promise<S3Response> {
    const { port } = this;
    const sent = request({ host: "127.0.0.1", port, method, path: url, headers, agent: false });
    sent.end(Buffer.from(options.body ?? "")); // with a string, the headers would be sent as UTF-8 too
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return { status: response.statusCode ?? 0, headers: response.headers, text: await text(response) };
  }

  /** Returns the headers of a request, including its signature. */
  sign(method: string, url: string, { as, ...options }: S3RequestOptions = {}): Readonly<Record<string, string>> {
    const { clientId, secret } = as ?? { clientId: this.#cluster.client, secret: this.#cluster.secret };
    return signRequest({
      ...options,
      headers: { ...(as?.token && { "x-amz-security-token": as.token }), ...options.headers },
      method,
      url,
      port: this.port,
      clientId,
      secret,
      nowMs: this.#cluster.clock.wallMs(),
    });
  }
}
