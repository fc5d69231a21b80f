import { computed, effect, signal } from "@preact/signals";
import { type ClusterNodeJson, type ClusterStatusJson, DepositoProblem } from "../../client/index.ts";
import { clearEvents, connectedTo, followEvents } from "./events.ts";
import { endpoints, session, signOutIfUnauthenticated, statusClient } from "./session.ts";

/**
 * `lost`: this node does not answer, and the shown state is an old one. `refused`: it answers, but does not serve yet
 * or has no majority.
 */
export type ConnectionState = "connecting" | "live" | "lost" | "refused";

const pollMs = 2000;
/** The title of a tab is seen while the tab is not. */
const hiddenPollMs = 30_000;
/** A node looks for a majority for some seconds before it refuses. */
const timeoutMs = 10_000;

export const cluster = signal<ClusterStatusJson | undefined>(undefined);
export const connection = signal<ConnectionState>("connecting");
export const connectionProblem = signal<DepositoProblem | undefined>(undefined);

/** The node that the page came from, if the address says which. */
export const localNode = computed(() => {
  const nodes = cluster.value?.nodes ?? [];
  const port = Number(location.port || (location.protocol === "https:" ? 443 : 80));
  const candidates = nodes.filter(({ api }) => api.port === port);
  return (
    candidates.find(({ api }) => api.host === location.hostname) ??
    (candidates.length === 1 ? candidates[0] : undefined)
  );
});

/** Where this browser reaches a node: at the page's own address under the same name as the page. */
export function originOf({ api, url }: Pick<ClusterNodeJson, "api" | "url">): string {
  const name = api.host.includes(":") ? `[${api.host}]` : api.host;
  // A page that came by TLS may use nothing else; proxies may add it where the nodes have none.
  const isSecure = location.protocol === "https:" || url?.startsWith("https:") === true;
  const host = api.host === localNode.value?.api.host ? location.hostname : name;
  return new URL(`${isSecure ? "https" : "http"}://${host}:${api.port}`).origin;
}

/** The node that answers: the page's own, or another one while that is gone. */
export const respondingNode = computed(() => {
  const local = localNode.value;
  if (local === undefined || local.state === "up") return local;
  return cluster.value?.nodes.find((node) => originOf(node) === connectedTo.value);
});

/** The highest replica count that a node accepts: drained and leaving nodes take nothing new, so they do not count. */
export const maxReplicas = computed(
  () =>
    (cluster.value?.nodes ?? []).filter(({ condition }) => !["draining", "leaving", "lost"].includes(condition)).length,
);

let refreshing: Promise<void> | undefined;
let isStale = false;

/** Requests the state of the cluster; all calls during a request share one more. */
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
    const others = status.nodes.filter(({ id }) => localNode.value !== undefined && id !== localNode.value.id);
    const origins = [location.origin, ...others.map(originOf)];
    if (origins.join() !== endpoints.value.join()) endpoints.value = origins;
  } catch (error) {
    if (statusClient.value !== requester) return;
    signOutIfUnauthenticated(error);
    connectionProblem.value = error instanceof DepositoProblem ? error : undefined;
    connection.value = connectionProblem.value === undefined ? "lost" : "refused";
  }
}

/** Keeps the state of the cluster up to date after a sign-in: by its events, and by asking now and then. */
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
  // A browser opens six connections to a node for all its tabs, and an event stream keeps one: hidden tabs must give theirs up.
  effect(() => {
    if (statusClient.value === undefined || !isVisible.value) return undefined;
    return followEvents(() => void refreshCluster());
  });
}
