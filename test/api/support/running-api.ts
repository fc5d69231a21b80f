/** Starts the HTTP API on an in-process cluster, with hooks that let tests inject failures and delays. */

import assert from "node:assert/strict";
import type { Server } from "node:http";
import { after } from "node:test";
import type { Express } from "express";
import supertest from "supertest";
import type { SessionTokens } from "../../../node/api/admission/session-tokens.ts";
import { createApi } from "../../../node/api/http/api.ts";
import type { Route } from "../../../node/api/http/route.ts";
import type { AuditLog } from "../../../node/api/observability/audit-log.ts";
import { type ApiConfig, type ApiLimits, defaultApiLimits } from "../../../node/api/options.ts";
import type { PageFiles } from "../../../node/api/pages/page-files.ts";
import type { Clock } from "../../../node/base/clock.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { type Logger, silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import type { NodeEndpoint } from "../../../node/service/cluster/node-endpoint.ts";
import { RequestLatencies } from "../../../node/service/cluster/request-latencies.ts";
import type { TrafficSample } from "../../../node/service/cluster/traffic-history.ts";
import type { ClusterStatus } from "../../../node/service/health/types.ts";
import type { Service } from "../../../node/service/service.ts";
import type { Retrieval } from "../../../node/service/types.ts";
import { simulatedLocation } from "../../storage/test-disks.ts";
import {
  collect,
  InProcessCluster,
  type InProcessClusterOptions,
  type InProcessMember,
} from "../../support/in-process-cluster.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { SteadyClock } from "../../support/steady-clock.ts";
import { watchUndocumented } from "./undocumented-responses.ts";

/** Contains spaces and a colon, which the configuration allows. */
export const adminToken = "an admin token: for tests";
/** A second valid token, as during a token rotation. */
export const otherAdminToken = "another admin token: for tests";

/** Overrides for the default settings. */
export interface ApiSettings {
  readonly adminToken?: string;
  readonly sessions?: SessionTokens;
  readonly registration?: ApiConfig["registration"];
  readonly metrics?: ApiConfig["metrics"];
  readonly corsOrigins?: readonly string[];
  readonly trustedProxies?: readonly string[];
  readonly s3?: ApiConfig["s3"];
  readonly maxFileBytes?: number;
  readonly uploadIdleMs?: number;
  readonly limits?: Partial<ApiLimits>;
  readonly logger?: Logger;
  readonly audit?: AuditLog | undefined;
  readonly clock?: Clock;
  /** The size of the coordinator's cache for small files. By default, every retrieval reads a replica. */
  readonly cluster?: Partial<InProcessClusterOptions>;
  readonly blobCacheBytes?: number;
  /** Skips the check for undocumented statuses, for tests that inject errors which a route never returns. */
  readonly allowsUndocumented?: boolean;
}

/** A listening API on the first of three in-process nodes, with one registered client. */
export interface RunningApi {
  readonly app: Express;
  readonly routes: readonly Route[];
  readonly server: Server;
  readonly closeStreams: () => void;
  readonly port: number;
  readonly cluster: InProcessCluster;
  readonly service: ScriptedService;
  readonly tally: RequestLatencies;
  /** The errors that the API reported as fatal. */
  readonly fatal: readonly unknown[];
  readonly http: ReturnType<typeof supertest>;
  readonly client: TestClient;
  readiness: { ready: boolean; reasons: readonly string[] };
  traffic: readonly TrafficSample[];
  page: PageFiles | undefined;
  endpoints: readonly NodeEndpoint[];
  backup: () => AsyncIterable<Uint8Array>;
}

export interface TestClient {
  readonly clientId: string;
  readonly secret: string;
  /** The value of `Authorization`. */
  readonly basic: string;
}

/** Hooks and counters between the API and the service. */
interface Script {
  /** If set, the next deposit, record read, registration or membership change throws this error and does nothing. */
  failure: Error | undefined;
  /** If set, produces the bytes of retrievals from the bytes that were read. */
  readScript: ((bytes: Buffer, signal: AbortSignal) => AsyncIterable<Uint8Array>) | undefined;
  /** The file size to report with `readScript`, so that a test of a large response need not deposit a large file. */
  sizeScript: number | undefined;
  /** If set, transforms the cluster status. */
  statusScript: ((status: ClusterStatus) => ClusterStatus) | undefined;
  /** Deposits wait for this promise before they are proposed. */
  beforeDecision: Promise<void>;
  /** Authentication waits for this promise. */
  beforeCredentials: Promise<void>;
  depositsInFlight: number;
  /** The errors of failed deposits, in order. */
  readonly depositErrors: unknown[];
}

/** A real service in which a test may replace any operation. */
type ScriptedService = { -readonly [Operation in keyof Service]: Service[Operation] } & Script;

/**
 * Starts an API on a free port, and closes it after the calling file or suite. That file or suite fails if the API
 * returned an undocumented status.
 */
export async function startApi(settings: ApiSettings = {}): Promise<RunningApi> {
  const clock = settings.clock ?? new SteadyClock();
  const config = configOf(settings);
  const cluster = await InProcessCluster.start({
    nodes: 3,
    limits: { maxFileBytes: config.limits.maxFileBytes },
    blobCacheBytes: settings.blobCacheBytes ?? 0,
    clock,
    // Simulated storage, because syncs on a real disk take unpredictable time.
    newLocation: simulatedLocation,
    ...settings.cluster,
  });
  const { id: self, replication } = cluster.node(0);
  const service = scriptedService(cluster.node(0));
  const fatal: unknown[] = [];
  const latencies = new RequestLatencies(clock);
  const running = {
    readiness: { ready: true, reasons: [] as readonly string[] },
    traffic: [] as readonly TrafficSample[],
    page: undefined as PageFiles | undefined,
    endpoints: [] as readonly NodeEndpoint[],
    backup: async function* (): AsyncGenerator<Uint8Array> {
      yield Buffer.from("a backup");
    },
  };
  const { app, routes, server, closeStreams } = createApi({
    service,
    replication: { raft: () => replication.raft() },
    readiness: () => running.readiness,
    endpoints: () => running.endpoints,
    latencies,
    requests: service.requests.local,
    traffic: { after: (at) => running.traffic.filter((sample) => sample.at > (at ?? 0)) },
    invitations: { issue: () => Promise.reject(new DepositoError("node-mismatch", "this node has no peer port")) },
    consolePage: async () => running.page,
    backup: () => running.backup(),
    confirmBackup: () => undefined,
    config,
    self,
    metrics: createMetrics(),
    logger: settings.logger ?? silentLogger,
    audit: settings.audit,
    sessions: settings.sessions,
    clock,
    onFatal: (error) => fatal.push(error),
    limits: { ...defaultApiLimits, ...settings.limits },
  });
  const undocumented = watchUndocumented(routes, server);
  const port = await listenOnFreePort(server);
  // CLI commands connect to the advertised endpoints, and must not reach an unrelated program there.
  running.endpoints = cluster.ids.map((id) => ({ id, api: { host: "127.0.0.1", port }, isSecure: false }));
  after(() => {
    if (settings.allowsUndocumented !== true)
      assert.deepEqual([...undocumented], [], "responses that /openapi.json does not document");
  });
  const client = { clientId: cluster.client, secret: cluster.secret, basic: basicOf(cluster.client, cluster.secret) };
  return Object.assign(running, {
    app,
    routes,
    server,
    closeStreams,
    port,
    cluster,
    service,
    tally: latencies,
    fatal,
    http: supertest(server),
    client,
  });
}

/** Registers another client directly with the service, bypassing the API. */
export async function newClient(service: ScriptedService): Promise<TestClient> {
  const { client, secret } = await service.registerClient(undefined);
  return { clientId: client.clientId, secret, basic: basicOf(client.clientId, secret) };
}

export function basicOf(clientId: string, secret: string): string {
  return `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
}

/** Wraps the node's service with the `Script` hooks. It behaves like the real service until a test sets a hook. */
function scriptedService({ service: real, replication }: InProcessMember): ScriptedService {
  const failing =
    <Args extends unknown[], Result>(operation: (...args: Args) => Promise<Result>) =>
    async (...args: Args): Promise<Result> => {
      const { failure } = service;
      service.failure = undefined;
      if (failure !== undefined) throw failure;
      return await operation(...args);
    };
  const service: ScriptedService = {
    ...real,
    failure: undefined,
    readScript: undefined,
    sizeScript: undefined,
    statusScript: undefined,
    beforeDecision: Promise.resolve(),
    beforeCredentials: Promise.resolve(),
    depositsInFlight: 0,
    depositErrors: [],
    // A plain object, so that a test can spread it.
    uploads: {
      create: (...args) => real.uploads.create(...args),
      status: (...args) => real.uploads.status(...args),
      append: (...args) => real.uploads.append(...args),
      remove: (...args) => real.uploads.remove(...args),
    },
    registerClient: failing(real.registerClient),
    record: failing(real.record),
    addMember: failing(real.addMember),
    removeMember: failing(real.removeMember),
    authenticate: (...args) => service.beforeCredentials.then(() => real.authenticate(...args)),
    authenticateOptimistically: (...args) =>
      service.beforeCredentials.then(() => real.authenticateOptimistically(...args)),
    async deposit(request) {
      service.depositsInFlight++;
      try {
        return await failing(real.deposit)(request);
      } catch (error) {
        service.depositErrors.push(error);
        throw error;
      } finally {
        service.depositsInFlight--;
      }
    },
    async retrieve(grant, name) {
      const retrieval = await real.retrieve(grant, name);
      const { record } = retrieval;
      const { blob } = record;
      const { readScript, sizeScript: sizeBytes = blob.sizeBytes } = service;
      if (readScript === undefined) return retrieval;
      const scripted: Retrieval = {
        record: { ...record, blob: { ...blob, sizeBytes } },
        readBlob: retrieval.readBlob,
        withKey: () => scripted,
        readCached: () => undefined,
        async *read({ start, end }, signal) {
          const bytes = await collect(retrieval.read({ start, end: Math.min(end, blob.sizeBytes) }, signal));
          yield* readScript(bytes, signal);
        },
      };
      return scripted;
    },
    async clusterStatus() {
      const status = await real.clusterStatus();
      return service.statusScript?.(status) ?? status;
    },
  };
  replication.intercept = async (command, propose) => {
    if (command.type === "deposit") await service.beforeDecision;
    return propose();
  };
  return service;
}

function configOf(settings: ApiSettings): ApiConfig {
  return {
    adminToken: settings.adminToken ?? adminToken,
    otherAdminToken,
    metrics: settings.metrics ?? "open",
    registration: settings.registration ?? "open",
    corsOrigins: settings.corsOrigins ?? [],
    trustedProxies: settings.trustedProxies ?? [],
    s3: settings.s3 ?? {},
    limits: {
      maxFileBytes: settings.maxFileBytes ?? 1024 ** 4,
      uploadIdleMs: settings.uploadIdleMs ?? 30_000,
    },
  };
}
