/**
 * The dependencies, configuration and default limits of a node's client-facing servers (the HTTP API and S3), and the
 * admission control that the two share.
 */

import type { Server as TlsServer } from "node:tls";
import type { Clock } from "../base/clock.ts";
import { FairSharePool } from "../base/flow/fair-share-pool.ts";
import type { NodeId } from "../base/ids.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";
import type { Limits } from "../base/settings.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { Address } from "../catalog/model/types.ts";
import type { Replication } from "../consensus/types.ts";
import type { SealedCursors } from "../service/access/sealed-cursors.ts";
import type { Invitations } from "../service/cluster/invitations.ts";
import type { NodeEndpoint } from "../service/cluster/node-endpoint.ts";
import type { RequestLatencies } from "../service/cluster/request-latencies.ts";
import type { TrafficHistory } from "../service/cluster/traffic-history.ts";
import type { RequestLog } from "../service/request-log/request-log.ts";
import type { Service } from "../service/service.ts";
import { maxOpenFiles } from "../storage/system/open-file-limit.ts";
import { EventLoopThrottle } from "./admission/event-loop-throttle.ts";
import { Overload } from "./admission/overload.ts";
import { RequestQueue } from "./admission/request-queue.ts";
import type { SessionTokens } from "./admission/session-tokens.ts";
import { UntrustedProxies } from "./admission/untrusted-proxies.ts";
import type { IdentityProvider } from "./identity/identity-provider.ts";
import type { AuditLog } from "./observability/audit-log.ts";
import type { HttpMetrics } from "./observability/http-metrics.ts";
import type { ShareLinks } from "./server/share-links.ts";

export interface ApiOptions {
  readonly service: Service;
  readonly replication: Pick<Replication, "raft">;
  /** What the probes of both APIs report. */
  readonly readiness: Replication["readiness"];
  readonly latencies: Pick<RequestLatencies, "recordDeposit" | "recordRetrieval">;
  readonly traffic: Pick<TrafficHistory, "after">;
  /**
   * Streams a backup of the cluster's metadata (see `node/backup/format.ts`) that includes every write acknowledged
   * before the call.
   * @throws {DepositoError} `too-many-requests` while this node is streaming another backup; `no-quorum`
   */
  readonly backup: () => AsyncIterable<Uint8Array>;
  /** Records that a backup up to this log index is saved. @throws {DepositoError} `precondition-failed` */
  readonly confirmBackup: (index: number) => void;
  readonly invitations: Pick<Invitations, "issue">;
  readonly config: ApiConfig;
  readonly self: NodeId;
  readonly metrics: Metrics;
  /** The client-facing address of each cluster member. If omitted, only this node is known. */
  readonly endpoints?: (() => readonly NodeEndpoint[]) | undefined;
  /** The address of this node's S3 port, if it has one. */
  readonly s3?: Address | undefined;
  /** Set if the API port serves share links too. */
  readonly shareLinks?: ShareLinks | undefined;
  /** The TLS certificate of both ports. If omitted, they serve plain HTTP. */
  readonly certificate?: ServerCertificate | undefined;
  /** Metrics shared between the HTTP API and S3. */
  readonly httpMetrics?: HttpMetrics | undefined;
  /** Records changes and refusals. If omitted, nothing is recorded. */
  readonly audit?: AuditLog | undefined;
  /** Counts requests and keeps their records. If omitted, nothing is kept. */
  readonly requests?: Pick<RequestLog, "count" | "add" | "isWatched"> | undefined;
  /** Seals pagination cursors. If omitted, only this node can open the cursors that it has sealed. */
  readonly cursors?: SealedCursors | undefined;
  /** Issues session tokens. If omitted, only this node accepts the tokens that it has issued. */
  readonly sessions?: SessionTokens | undefined;
  /** The OpenID provider, if one is configured. */
  readonly identity?: IdentityProvider | undefined;
  /** Shared between the HTTP API and S3. If omitted, the server creates its own. */
  readonly admission?: AdmissionControl | undefined;
  readonly logger: Logger;
  readonly clock: Clock;
  /**
   * Called when the process must exit: an invariant was violated, or a write or sync failed. The response has already
   * been sent.
   */
  readonly onFatal: (error: unknown) => void;
  readonly limits: ApiLimits;
}

export interface ServerCertificate {
  /** Installs the current certificate on the server, and every renewed one later. */
  attach<S extends TlsServer>(server: S): S;
}

/** Limits that the HTTP API and S3 share, because they share the node's memory and event loop. */
export interface AdmissionControl {
  /**
   * Slots by address, for requests that are not known to be a client's. A client's request gives its slot back before
   * it waits for the next one, so that it does not hold up the other clients at its address.
   */
  readonly arrivals: RequestQueue;
  /** Slots for clients' requests in flight, by `Grant.share` and address. */
  readonly clients: RequestQueue;
  /**
   * Throttle the start of requests and the chunks of long transfers, so that short requests do not wait behind long
   * ones.
   */
  readonly requestStarts: EventLoopThrottle;
  readonly transfers: EventLoopThrottle;
  /** Throttles requests after authentication, because hundreds may pass the same read barrier at once. */
  readonly authenticated: EventLoopThrottle;
  /** The queue for requests that need a lot of memory. Some hold it for as long as their client likes. */
  readonly largeRequests: RequestQueue;
  readonly overload: Overload;
  readonly untrustedProxies: UntrustedProxies;
}

/** How many authenticated requests resume in one event loop tick and share its work. */
const authenticatedPerTick = 64;

/** `memoryBudget` limits the memory of large requests; other parts of the node may share it. */
export function createAdmissionControl(
  {
    limits,
    clock,
  }: Pick<ApiOptions, "clock"> & { readonly limits: Pick<ApiLimits, "requestsInFlight" | "waitingBytes"> },
  memoryBudget = new FairSharePool(memoryBudgets().clientBufferBytes),
): AdmissionControl {
  const overload = new Overload(clock);
  const waitLimits = { memory: new FairSharePool(limits.waitingBytes), clock, overload };
  const slots = { concurrency: limits.requestsInFlight, waitLimits };
  return {
    arrivals: new RequestQueue(slots),
    clients: new RequestQueue(slots),
    overload,
    untrustedProxies: new UntrustedProxies(clock),
    requestStarts: new EventLoopThrottle(clock),
    transfers: new EventLoopThrottle(clock),
    authenticated: new EventLoopThrottle(clock, authenticatedPerTick),
    largeRequests: new RequestQueue({
      concurrency: memoryBudget,
      waitLimits: { clock, overload },
      maxSize: memoryBudgets().maxReservationBytes,
    }),
  };
}

/** The part of the configuration file that the API uses. */
export interface ApiConfig {
  readonly adminToken: string;
  readonly otherAdminToken?: string | undefined;
  readonly registration: "open" | "admin";
  readonly metrics?: "open" | "admin";
  readonly console?: boolean | undefined;
  /** The public URL of the API port, without a final slash. */
  readonly consoleUrl?: string | undefined;
  readonly corsOrigins?: readonly string[];
  readonly trustedProxies?: readonly string[];
  /** `url` is the public S3 URL, if it differs from this node's own address. */
  readonly s3?: {
    readonly url?: string | undefined;
    readonly linksOnApiPort?: boolean | undefined;
    readonly domains?: readonly string[];
    readonly storageClasses?: Readonly<Record<string, number>>;
  };
  readonly limits: Pick<Limits, "maxFileBytes" | "uploadIdleMs">;
}

/** Reserves file descriptors for the databases: if they cannot open a file, the node exits. */
const maxSockets = Math.floor(maxOpenFiles() / 3);

/** Rate limits per address, and limits for the whole node. */
export type ApiLimits = Readonly<typeof defaultApiLimits>;

export const defaultApiLimits = {
  registrationsPerMinute: 600,
  failedAuthenticationsPerMinute: 600,
  /** Anonymous reads of public files. */
  // Many people may share an address, and one page may load a hundred images.
  publicReadsPerMinute: 12_000,
  /** Open connections on each port, idle or not. */
  get connections() {
    return Math.min(memoryBudgets().connections, maxSockets);
  },
  /**
   * Requests that are served at once. No more than `connections`, so that long transfers, which cannot take every
   * request slot, cannot take every connection either.
   */
  get requestsInFlight() {
    return Math.min(memoryBudgets().requestsInFlight, maxSockets);
  },
  /** The memory of the requests that wait for a slot. One key at one address may use half of it. */
  get waitingBytes() {
    return memoryBudgets().waitingBytes;
  },
  /** Event streams opened by clients, on each port. One key may use half of them. */
  eventStreams: 256,
  /** The connection is reset if a client reads nothing of its response for this long. */
  // A client may pause for a long time to process data, as when a database restored from a stream builds its indexes.
  downloadIdleMs: 600_000,
  /** The time allowed for a request's headers to arrive and, on a busy node, to be read. */
  headersTimeoutMs: 60_000,
};
