/** A test client for the HTTP API, for tests that combine it with S3. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { buffer } from "node:stream/consumers";
import { createApi } from "../../../../node/api/http/api.ts";
import { defaultApiLimits } from "../../../../node/api/options.ts";
import { silentLogger } from "../../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../../node/base/telemetry/metrics.ts";
import { RequestLatencies } from "../../../../node/service/cluster/request-latencies.ts";
import type { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";

export const operatorToken = "the token of an operator, for tests";

export interface HttpRequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The credentials to use. Defaults to the cluster's client. */
  readonly as?: { readonly clientId: string; readonly secret: string };
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
  readonly text: string;
}

/** Serves the HTTP API of one node and sends requests to it. */
export class HttpClient {
  readonly #cluster: InProcessCluster;
  readonly port: number;

  private constructor(cluster: InProcessCluster, port: number) {
    this.#cluster = cluster;
    this.port = port;
  }

  /** The server is closed after the calling test, suite or file. */
  static async open(cluster: InProcessCluster, at: number): Promise<HttpClient> {
    const { id, service, replication } = cluster.node(at);
    const { clock } = cluster;
    const unused = () => assert.fail("unexpected call");
    const { server } = createApi({
      service,
      replication,
      readiness: () => replication.readiness(),
      clock,
      self: id,
      latencies: new RequestLatencies(clock),
      requests: service.requests.local,
      traffic: { after: unused },
      invitations: { issue: unused },
      backup: unused,
      confirmBackup: unused,
      consolePage: async () => undefined,
      config: {
        adminToken: operatorToken,
        registration: "open",
        limits: { maxFileBytes: 2 ** 40, uploadIdleMs: 30_000 },
      },
      metrics: createMetrics(),
      logger: silentLogger,
      onFatal: unused,
      limits: defaultApiLimits,
    });
    return new HttpClient(cluster, await listenOnFreePort(server));
  }

  /** Returns the response without reading its body, for a stream that does not end by itself. */
  async openResponse(
    method: string,
    path: string,
    { headers, body = "", as }: HttpRequestOptions = {},
  ): Promise<IncomingMessage> {
    const { port } = this;
    const { clientId, secret } = as ?? { clientId: this.#cluster.client, secret: this.#cluster.secret };
    const fields = { authorization: `Basic ${btoa(`${clientId}:${secret}`)}`, ...headers };
    const sent = request({ host: "127.0.0.1", port, method, path, headers: fields, agent: false });
    sent.end(Buffer.from(body)); // with a string, the headers would be sent as UTF-8 too
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return response;
  }

  async request(method: string, path: string, options: HttpRequestOptions = {}): Promise<HttpResponse> {
    const response = await this.openResponse(method, path, options);
    const bytes = await buffer(response);
    return { status: response.statusCode ?? 0, headers: response.headers, bytes, text: bytes.toString() };
  }
}
