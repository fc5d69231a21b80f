/**
 * Keeps the endpoints of a profile in step with the cluster's membership: discovers reachable nodes for failover, adds
 * nodes that joined, and drops nodes that were removed.
 */

import { isOnThisMachine } from "../../client/base/this-machine.ts";
import { hasNodeHeaders } from "../../client/connection/response-checks.ts";
import { type ClusterNodeJson, DepositoClient } from "../../client/index.ts";
import type { Profile, Profiles } from "./profiles.ts";
import type { UnreachableNodes } from "./unreachable-nodes.ts";

interface KnownClient {
  readonly endpoints: readonly string[];
  readonly clientId: string;
  readonly secret: string;
}

/** Long enough for a host whose first address is dead (`node/base/outbound/address-timeout.ts`). */
const probeTimeoutMs = 3000;
/** A short retry policy for an address that the user just typed, which is probably wrong if it does not respond. */
export const shortRetry = { timeoutMs: 2000 };

/** Where a cluster can be reached. */
export interface KnownNodes {
  readonly endpoints: readonly string[];
  /**
   * The endpoints that the cluster advertised, as opposed to those the user typed. They are dropped when their nodes
   * are removed.
   */
  readonly members: readonly string[];
}

/**
 * Returns the known endpoints without those of removed nodes, plus the cluster's other nodes that are reachable from
 * this machine.
 */
export async function discoverNodes(
  known: KnownClient & KnownNodes,
  signal: AbortSignal,
  client = new DepositoClient(known),
): Promise<KnownNodes> {
  const { endpoints, members } = known;
  const { nodes } = await client.cluster({ signal });
  const advertised = advertisedUrls(nodes, endpoints);
  const needsNoProbe = (endpoint: string) =>
    endpoints.includes(endpoint) && (!members.includes(endpoint) || advertised.includes(endpoint));
  const all = [...new Set([...endpoints, ...advertised])];
  const reachable = await Promise.all(
    all.map(async (endpoint) => needsNoProbe(endpoint) || (await isReachable(known, endpoint, signal))),
  );
  const kept = all.filter((_, index) => reachable[index]);
  return { endpoints: kept, members: kept.filter((endpoint) => advertised.includes(endpoint)) };
}

/**
 * Returns a profile's advertised endpoints. Profiles from older releases do not list them; there, all but the first
 * endpoint count as advertised.
 */
export function membersOf({ endpoints, members = endpoints.slice(1) }: Profile): readonly string[] {
  return members;
}

/** Drops removed nodes from a profile. Called after one of its nodes did not respond. */
export async function pruneRemovedNodes(
  profiles: Profiles,
  name: string,
  client: DepositoClient,
  signal: AbortSignal,
): Promise<void> {
  const profile = profiles.find(name);
  if (profile?.clientId === undefined || profile.secret === undefined) return;
  const { endpoints, clientId, secret } = profile;
  const members = membersOf(profile);
  const { nodes } = await client.cluster({ signal });
  const advertised = advertisedUrls(nodes, endpoints);
  // While a node is down, an unresponsive endpoint may be that node under a name that the cluster does not advertise.
  if (members.every((member) => advertised.includes(member)) || nodes.some(({ state }) => state === "down")) return;
  profiles.updateNodes(name, profile, await discoverNodes({ endpoints, members, clientId, secret }, signal, client));
}

/**
 * Adds newly joined nodes to a profile, provided that the profile already uses advertised addresses. A profile created
 * with `--only`, or through a proxy or a forwarded port, is left unchanged.
 */
export async function addJoinedNodes(
  profiles: Profiles,
  name: string,
  {
    client,
    unreachableNodes,
  }: { readonly client: Pick<DepositoClient, "cluster">; readonly unreachableNodes: UnreachableNodes },
  signal: AbortSignal,
): Promise<void> {
  const profile = profiles.find(name);
  if (profile?.clientId === undefined || profile.secret === undefined) return;
  const { endpoints, clientId, secret } = profile;
  const members = membersOf(profile);
  if (members.length === 0) return;
  const { nodes } = await client.cluster({ signal: withProbeTimeout(signal) });
  if (!advertisedUrls(nodes, endpoints).some((url) => members.includes(url))) return;
  const activeNodes = nodes.filter(({ state, membership }) => state === "up" && membership !== "leaving");
  const unknown = [...new Set(advertisedUrls(activeNodes, endpoints))].filter(
    (url) => !endpoints.includes(url) && !unreachableNodes.has(url),
  );
  const reachable = await Promise.all(unknown.map((url) => isReachable({ endpoints, clientId, secret }, url, signal)));
  // Remember failed probes, so that a node behind a firewall does not delay every command.
  for (const url of unknown.filter((_, index) => !reachable[index])) unreachableNodes.add(url);
  const added = unknown.filter((_, index) => reachable[index]);
  if (added.length > 0)
    profiles.updateNodes(name, profile, { endpoints: [...endpoints, ...added], members: [...members, ...added] });
}

/**
 * Returns the advertised node URLs that are safe to use. Plain HTTP is dropped if the profile uses TLS, so that
 * credentials are never downgraded. Loopback addresses of a remote cluster are dropped, because they would reach a
 * program on this machine.
 */
function advertisedUrls(nodes: readonly ClusterNodeJson[], endpoints: readonly string[]): readonly string[] {
  const isSecure = endpoints.some((endpoint) => endpoint.startsWith("https:"));
  const advertised = nodes.map(({ url }) => url);
  const isLocal = endpoints.some(isOnThisMachine);
  return advertised.filter((url) => (!isSecure || url.startsWith("https:")) && (isLocal || !isOnThisMachine(url)));
}

function withProbeTimeout(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(probeTimeoutMs)]);
}

async function isReachable(known: KnownClient, endpoint: string, signal: AbortSignal): Promise<boolean> {
  const client = new DepositoClient({ ...known, endpoints: [endpoint], retry: { timeoutMs: 0 } });
  try {
    const limited = withProbeTimeout(signal);
    // Without TLS, the address may belong to another program. Check that it is a node before sending the secret.
    if (endpoint.startsWith("http:") && !known.endpoints.includes(endpoint)) {
      const response = await fetch(`${endpoint}/livez`, { signal: limited, redirect: "error" });
      await response.body?.cancel();
      if (!hasNodeHeaders(response)) return false;
    }
    await client.account({ signal: limited });
    return true;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
