import type { Server as TlsServer } from "node:tls";
import type { Clock } from "../base/clock.ts";
import { FairSharePool } from "../base/flow/fair-share-pool.ts";
import type { NodeId } from "../base/ids.ts";
import type { Limits } from "../base/settings.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { Address } from "../catalog/model/types.ts";
import type { Replication } from "../consensus/types.ts";
import { bufferMemoryBytes } from "../maintenance/client-traffic.ts";
import type { SealedCursors } from "../service/access/sealed-cursors.ts";
import type { NodeEndpoint } from "../service/cluster/node-endpoint.ts";
import type { RequestLatencies } from "../service/cluster/request-latencies.ts";
import type { TrafficHistory } from "../service/cluster/traffic-history.ts";
import type { Service } from "../service/service.ts";
import { maxOpenFiles } from "../storage/system/open-file-limit.ts";
import { EventLoopThrottle } from "./admission/event-loop-throttle.ts";
import { RequestQueue } from "./admission/request-queue.ts";
import type { AuditLog } from "./observability/audit-log.ts";
import type { HttpMetrics } from "./observability/http-metrics.ts";

/** The dependencies of the API. */
export interface ApiOptions {
  readonly service: Service;
  readonly replication: Pick<Replication, "readiness" | "raft">;
  readonly tally: Pick<RequestLatencies, "recordDeposit" | "recordRetrieval">;
  readonly traffic: Pick<TrafficHistory, "after">;
  /**
   * The group's metadata as a backup (`node/backup/format.ts`), with everything that was acknowledged before.
   * @throws {DepositoError} `too-many-requests` while another one is being read here; `no-quorum`
   */
  readonly backup: () => AsyncIterable<Uint8Array>;
  readonly config: ApiConfig;
  readonly self: NodeId;
  readonly metrics: Metrics;
  /** Where clients reach each member of the group; left out: only this node is known. */
  readonly endpoints?: (() => readonly NodeEndpoint[]) | undefined;
  /** The address of this node's S3 door; left out if it has none. */
  readonly s3?: Address | undefined;
  /** What the doors prove their name with; left out: they speak HTTP without TLS. */
  readonly certificate?: ServerCertificate | undefined;
  /** Metrics that are shared with another door. */
  readonly httpMetrics?: HttpMetrics | undefined;
  /** Where changes and refusals are noted; left out: nowhere. */
  readonly audit?: AuditLog | undefined;
  /** Left out: only this node opens the places that it has sealed. */
  readonly cursors?: SealedCursors | undefined;
  /** Left out: there is no other door. */
  readonly admission?: AdmissionControl | undefined;
  readonly logger: Logger;
  readonly clock: Clock;
  /** The process must end: a broken invariant, or a write or sync that failed. The request is answered already. */
  readonly onFatal: (error: unknown) => void;
  readonly limits: ApiLimits;
}

export interface ServerCertificate {
  /** Gives the server the present certificate, and each later one. */
  attach<S extends TlsServer>(server: S): S;
}

/** Limits that the doors of a node share, because they share its memory and its event loop. */
export interface AdmissionControl {
  /** Places for requests under way: each takes one for its address, and one for its client. */
  readonly addresses: FairSharePool;
  readonly clients: FairSharePool;
  /** Lets requests begin, and long ones continue, in turns, so that short ones need not wait behind long ones. */
  readonly requestStarts: EventLoopThrottle;
  readonly transfers: EventLoopThrottle;
  /** Lets the requests that have passed a read barrier together, maybe hundreds, continue in turns. */
  readonly authenticated: EventLoopThrottle;
  /** The line for requests that take much memory, some of them for as long as their clients like. */
  readonly largeRequests: RequestQueue;
}

/** So many requests continue in one turn of the event loop, and share its work. */
const authenticatedPerTick = 64;

/** `memoryBudget`: the memory budget for long requests, shared with others. */
export function createAdmissionControl(
  { limits, clock }: Pick<ApiOptions, "clock"> & { readonly limits: Pick<ApiLimits, "requestsInFlight"> },
  memoryBudget = new FairSharePool(bufferMemoryBytes),
): AdmissionControl {
  return {
    addresses: new FairSharePool(limits.requestsInFlight),
    clients: new FairSharePool(limits.requestsInFlight),
    requestStarts: new EventLoopThrottle(clock),
    transfers: new EventLoopThrottle(clock),
    authenticated: new EventLoopThrottle(clock, authenticatedPerTick),
    largeRequests: new RequestQueue({ concurrency: memoryBudget, maxQueued: limits.requestsInFlight }),
  };
}

/** The part of the configuration file that the API uses. */
export interface ApiConfig {
  readonly adminToken: string;
  readonly otherAdminToken?: string | undefined;
  readonly registration: "open" | "admin";
  readonly metrics?: "open" | "admin";
  readonly corsOrigins?: readonly string[];
  readonly trustedProxies?: readonly string[];
  /** `url`: where clients find S3, if that is not this node's own address. */
  readonly s3?: { readonly url?: string | undefined; readonly domains?: readonly string[] };
  readonly limits: Pick<Limits, "maxFileBytes" | "uploadIdleMs">;
}

/** Limits for one address, and for all together. */
export interface ApiLimits {
  readonly registrationsPerMinute: number;
  readonly failedAuthenticationsPerMinute: number;
  /** Of public files, by those who have no credentials. */
  readonly publicReadsPerMinute: number;
  /** Open connections, with or without a request; one address may have half of them. */
  readonly connections: number;
  /** One address, and one client, may have half of them. */
  readonly requestsInFlight: number;
  /** Of clients; one client may have half of them. */
  readonly eventStreams: number;
  /** The connection is reset when a client reads nothing of its reply for so long. */
  readonly downloadIdleMs: number;
  /** The time for a request's header fields to arrive, and to be read on a busy node. */
  readonly headersTimeoutMs: number;
}

export const defaultApiLimits: ApiLimits = {
  registrationsPerMinute: 600,
  failedAuthenticationsPerMinute: 600,
  // Many people may share an address, and a page may have a hundred pictures.
  publicReadsPerMinute: 12_000,
  // Leaves file descriptors to the databases: if they cannot open a file, the node ends.
  connections: Math.min(8192, Math.floor(maxOpenFiles() / 3)),
  requestsInFlight: 2000,
  eventStreams: 256,
  // A program may do long work with what it has read: a database that is restored from a stream builds its indexes.
  downloadIdleMs: 600_000,
  headersTimeoutMs: 60_000,
};
