/**
 * The base class of `DepositoClient` and `OperatorClient`: the calls for sessions, cluster status, traffic, file health
 * and events.
 */

import type { RequestFilter } from "./base/request-filter.ts";
import type { Abortable, Connection } from "./connection/connection.ts";
import { queryOf } from "./connection/paging.ts";
import { clusterStatus, traffic, unsafeFilePage, whatIf } from "./connection/response-checks.ts";
import { type ClusterEvent, type FollowOptions, followCluster } from "./operations/cluster-events.ts";
import type { LiveRequestsJson, RecentFailuresJson, RequestActivityJson } from "./wire/requests.ts";
import type { SessionJson, SessionRequest } from "./wire/session.ts";
import type { WhatIfJson } from "./wire/what-if.ts";
import type { ClusterStatusJson, ClusterTrafficJson, UnsafeFileJson } from "./wire.ts";

/** The calls that are available to both clients and operators. */
export class ClusterView {
  protected readonly connection: Connection;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  /**
   * Returns a token that takes the place of this object's `secret` or `adminToken` until it expires, after at most 12
   * hours. A token cannot open another session or replace the secret.
   */
  openSession(request: SessionRequest = {}, options: Abortable = {}): Promise<SessionJson> {
    return this.connection.requestJson<SessionJson>(
      { method: "POST", path: "/v1/sessions", json: request, ...options },
      { token: "string", expiresAt: "string" },
    );
  }

  /** The state of the nodes, and how many replicas are wanted, present and missing. */
  cluster(options: Abortable = {}): Promise<ClusterStatusJson> {
    return this.connection.requestJson({ method: "GET", path: "/v1/cluster", ...options }, clusterStatus);
  }

  /**
   * The recent request rate and latency across all nodes. With `after` (the `at` of a sample), returns only later
   * samples.
   */
  traffic({ after, signal }: Abortable & { readonly after?: string | undefined } = {}): Promise<ClusterTrafficJson> {
    const query = after === undefined ? "" : `?after=${encodeURIComponent(after)}`;
    return this.connection.requestJson({ method: "GET", path: `/v1/cluster/traffic${query}`, signal }, traffic);
  }

  /** Recent failed requests with their reasons, newest first. A client gets its own, and needs full access. */
  recentFailures(filter: RequestFilter = {}, options: Abortable = {}): Promise<RecentFailuresJson> {
    const request = { method: "GET", path: `/v1/requests/failures${queryOf({ ...filter })}`, ...options };
    return this.connection.requestJson<RecentFailuresJson>(request, { failures: "list", silentNodes: "list" });
  }

  /**
   * The requests that have ended since the call that returned `cursor`. A call without a cursor only starts watching.
   * Call again within ten seconds.
   */
  liveRequests(
    query: RequestFilter & { readonly cursor?: string | undefined } = {},
    options: Abortable = {},
  ): Promise<LiveRequestsJson> {
    const request = { method: "GET", path: `/v1/requests/live${queryOf({ ...query })}`, ...options };
    return this.connection.requestJson<LiveRequestsJson>(request, {
      requests: "list",
      missed: "number",
      cursor: "string",
      silentNodes: "list",
    });
  }

  /** The requests, errors and bytes of each of the last 60 minutes. */
  requestActivity(options: Abortable = {}): Promise<RequestActivityJson> {
    const request = { method: "GET", path: "/v1/requests/activity", ...options };
    return this.connection.requestJson<RequestActivityJson>(request, { minutes: "list", silentNodes: "list" });
  }

  /**
   * Lists files that are lost, unreachable, at risk or short of replicas. A client gets its own files. An operator gets
   * the files of all clients, without their names.
   */
  unsafeFiles(options: UnsafeFilesOptions = {}): AsyncGenerator<UnsafeFileJson> {
    return paginateFiles(this.connection, "/v1/cluster/unsafe-files", options);
  }

  /**
   * Reports which files would be unreachable, at risk or lost if these nodes or machines were switched off. A client
   * gets its own files. An operator gets counts across all clients.
   */
  whatIf(nodes: readonly string[], options: Abortable = {}): Promise<WhatIfJson> {
    const path = `/v1/cluster/what-if?nodes=${encodeURIComponent(nodes.join(","))}`;
    return this.connection.requestJson({ method: "GET", path, ...options }, whatIf);
  }

  /**
   * Yields cluster events until `signal` aborts. A client also gets the replication progress of its files. An operator
   * also gets the progress of repairs and drains.
   */
  events(options: FollowOptions = {}): AsyncGenerator<ClusterEvent> {
    return followCluster(this.connection, options);
  }
}

export interface UnsafeFilesOptions extends Abortable {
  /** List only files in this state. Default: all files that are not safe. */
  readonly state?: Exclude<UnsafeFileJson["state"], "safe"> | undefined;
}

/** Yields the files from every page of the listing at `path`. */
export async function* paginateFiles(
  connection: Connection,
  path: string,
  { state, signal }: UnsafeFilesOptions,
): AsyncGenerator<UnsafeFileJson> {
  const query = { limit: 1000, ...(state && { state }) };
  const pages = connection.pages({ method: "GET", path, signal }, query, unsafeFilePage);
  for await (const { files } of pages) yield* files;
}
