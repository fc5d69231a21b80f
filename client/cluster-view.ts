import type { Abortable, Connection } from "./connection/connection.ts";
import { clusterStatus, traffic, unsafeFilePage, whatIf } from "./connection/response-checks.ts";
import { type ClusterEvent, followCluster } from "./operations/cluster-events.ts";
import type { WhatIfJson } from "./what-if-wire.ts";
import type { ClusterStatusJson, ClusterTrafficJson, UnsafeFileJson, UnsafeFilePage } from "./wire.ts";

/** The calls that clients and operators both have. */
export class ClusterView {
  protected readonly connection: Connection;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  /** The state of the nodes, and how many replicas are wanted, present and missing. */
  cluster(options: Abortable = {}): Promise<ClusterStatusJson> {
    return this.connection.requestJson({ method: "GET", path: "/v1/cluster", ...options }, clusterStatus);
  }

  /** The recent rate and delay of answers over all nodes; with `after` (`at` of a sample) only later samples. */
  traffic({ after, signal }: Abortable & { readonly after?: string | undefined } = {}): Promise<ClusterTrafficJson> {
    const query = after === undefined ? "" : `?after=${encodeURIComponent(after)}`;
    return this.connection.requestJson({ method: "GET", path: `/v1/cluster/traffic${query}`, signal }, traffic);
  }

  /** Files that are lost, out of reach, at risk or short of replicas: a client's own; for operators those of all clients, without their names. */
  unsafeFiles(options: UnsafeFilesOptions = {}): AsyncGenerator<UnsafeFileJson> {
    return paginateFiles(this.connection, "/v1/cluster/unsafe-files", options);
  }

  /** Which files would be out of reach, at risk or lost if these nodes were switched off: a client's own; for operators the number of all. */
  whatIf(nodes: readonly string[], options: Abortable = {}): Promise<WhatIfJson> {
    const path = `/v1/cluster/what-if?nodes=${encodeURIComponent(nodes.join(","))}`;
    return this.connection.requestJson({ method: "GET", path, ...options }, whatIf);
  }

  /**
   * The changes in the cluster, until `signal` aborts: for a client also the progress of its files' replicas, for an
   * operator that of repair and of nodes that are being emptied.
   */
  events({ signal }: Abortable = {}): AsyncGenerator<ClusterEvent> {
    return followCluster(this.connection, signal);
  }
}

export interface UnsafeFilesOptions extends Abortable {
  /** Only files in this state; all that are not safe if left out. */
  readonly state?: Exclude<UnsafeFileJson["state"], "safe"> | undefined;
}

/** The files of all pages at `path`. */
export async function* paginateFiles(
  connection: Connection,
  path: string,
  { state, signal }: UnsafeFilesOptions,
): AsyncGenerator<UnsafeFileJson> {
  let after: string | null = "";
  while (after !== null) {
    const query = new URLSearchParams({ limit: "1000", ...(state && { state }), ...(after === "" ? {} : { after }) });
    const request = { method: "GET", path: `${path}?${query.toString()}`, signal };
    const page: UnsafeFilePage = await connection.requestJson(request, unsafeFilePage);
    yield* page.files;
    after = page.next;
  }
}
