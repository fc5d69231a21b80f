/**
 * The console's copy of the cluster status, and the state of its connection. Polling and cluster events keep the status
 * current. The status also provides the addresses of the other nodes, for failover.
 */

import { computed, effect, signal } from "@preact/signals";
import { areOneServer } from "../../client/display/failure-cost.ts";
import { type ClusterNodeJson, type ClusterStatusJson, DepositoProblem } from "../../client/index.ts";
import { baseUrl } from "./base-url.ts";
import { clearEvents, connectedTo, followEvents, logEarlierFailures } from "./events.ts";
import { endpoints, session, signOutIfUnauthenticated, statusClient } from "./session.ts";

/**
 * `lost`: no node responds, so the displayed status is stale. `refused`: a node responds, but is not serving yet or
 * cannot reach a majority.
 */
export type ConnectionState = "connecting" | "live" | "lost" | "refused";

const pollMs = 2000;
/** A hidden tab still polls, because its title shows the cluster's health. */
const hiddenPollMs = 30_000;
/** A node waits several seconds for a majority before it refuses a request. */
const timeoutMs = 10_000;

export const cluster = signal<ClusterStatusJson | undefined>(undefined);
export const connection = signal<ConnectionState>("connecting");
export const connectionProblem = signal<DepositoProblem | undefined>(undefined);

/** The node that served the page, if the page's URL identifies it. */
export const localNode = computed(() => {
  // Only a proxy serves a node under a path.
  const nodes = baseUrl === location.origin ? (cluster.value?.nodes ?? []) : [];
  const port = Number(location.port || (location.protocol === "https:" ? 443 : 80));
  const candidates = nodes.filter(({ api }) => api.port === port);
  return (
    candidates.find(({ api }) => api.host === location.hostname) ??
    (candidates.length === 1 ? candidates[0] : undefined)
  );
});

/** Returns the origin at which this browser reaches a node. Nodes on the local node's host use the page's host name. */
export function originOf({ api, url }: Pick<ClusterNodeJson, "api" | "url">): string {
  const name = api.host.includes(":") ? `[${api.host}]` : api.host;
  // An HTTPS page may only make HTTPS requests. A proxy may provide TLS even if the nodes do not.
  const isSecure = location.protocol === "https:" || url.startsWith("https:");
  const host = api.host === localNode.value?.api.host ? location.hostname : name;
  return new URL(`${isSecure ? "https" : "http"}://${host}:${api.port}`).origin;
}

/** The node that currently responds: the local node, or another node while the local one is down. */
export const respondingNode = computed(() => {
  const local = localNode.value;
  if (local === undefined || local.state === "up") return local;
  // The disks of one machine share an address.
  return cluster.value?.nodes.find((node) => node.state === "up" && originOf(node) === connectedTo.value);
});

/** The highest replica count of a file without a remote. Draining, leaving and lost nodes take no new replicas. */
export const maxReplicas = computed(
  () =>
    (cluster.value?.nodes ?? []).filter(({ condition }) => !["draining", "leaving", "lost"].includes(condition)).length,
);

/** Whether one node holds everything, so that leadership and the placement of replicas are of no interest. */
export const isSingleServer = computed(() => {
  const { nodes = [], remotes = [] } = cluster.value ?? {};
  return nodes.length === 1 && remotes.length === 0;
});

export const isOneServer = computed(() => areOneServer(cluster.value?.nodes ?? []));

let refreshing: Promise<void> | undefined;
let isStale = false;

/** Reloads the cluster status. Calls made while a request is in flight are coalesced into one follow-up request. */
export async function refreshCluster(): Promise<void> {
  if (refreshing !== undefined) {
    isStale = true;
    return refreshing;
  }
  refreshing = fetchStatus();
  await refreshing;
  refreshing = undefined;
  if (isStale) {
    isStale = false;
    await refreshCluster();
  }
}

async function fetchStatus(): Promise<void> {
  const requester = statusClient.value;
  if (requester === undefined) return;
  try {
    const status = await requester.cluster({ signal: AbortSignal.timeout(timeoutMs) });
    if (statusClient.value !== requester) return;
    cluster.value = status;
    connection.value = "live";
    logEarlierFailures(status.nodes);
    const others = status.nodes.filter(({ id }) => localNode.value !== undefined && id !== localNode.value.id);
    const origins = [baseUrl, ...others.map(originOf)];
    if (origins.join() !== endpoints.value.join()) endpoints.value = origins;
  } catch (error) {
    if (statusClient.value !== requester) return;
    signOutIfUnauthenticated(error);
    connectionProblem.value = error instanceof DepositoProblem ? error : undefined;
    connection.value = connectionProblem.value === undefined ? "lost" : "refused";
  }
}

/** Keeps the cluster status current while a user is signed in, by following events and by polling. */
export function followCluster(): void {
  const isVisible = signal(!document.hidden);
  document.addEventListener("visibilitychange", () => {
    isVisible.value = !document.hidden;
  });
  effect(() => {
    const { client, adminToken } = session.value;
    if (client === undefined && adminToken === undefined) {
      cluster.value = undefined;
      connection.value = "connecting";
    }
    return clearEvents;
  });
  effect(() => {
    if (statusClient.value === undefined) return undefined;
    void refreshCluster();
    const timer = setInterval(() => void refreshCluster(), isVisible.value ? pollMs : hiddenPollMs);
    return () => clearInterval(timer);
  });
  // All tabs share the browser's six connections to a node, and an event stream holds one. Hidden tabs release theirs.
  effect(() => {
    if (statusClient.value === undefined || !isVisible.value) return undefined;
    return followEvents(() => void refreshCluster());
  });
}
