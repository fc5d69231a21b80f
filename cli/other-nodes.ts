import { isSigned } from "../client/answers.ts";
import { type ClusterNodeJson, DepositoClient } from "../client/index.ts";
import { apiUrl } from "./api-url.ts";
import type { Profile, Profiles } from "./profiles.ts";
import type { SilentNodes } from "./silent-nodes.ts";

interface KnownClient {
  readonly endpoints: readonly string[];
  readonly clientId: string;
  readonly secret: string;
}

const answerLimitMs = 2000;
/** For an address that was just typed, and is probably wrong if nothing answers. */
export const shortPatience = { limitMs: 2000 };

/** Where a cluster can be reached. */
export interface KnownNodes {
  readonly endpoints: readonly string[];
  /** Those that the cluster itself named, and not a person: they are forgotten when their nodes are removed. */
  readonly members: readonly string[];
}

/** The endpoints that are known but for removed nodes, and those of the cluster's other nodes that answer here: they take over when one dies. */
export async function withOtherNodes(
  known: KnownClient & KnownNodes,
  signal: AbortSignal,
  client = new DepositoClient(known),
): Promise<KnownNodes> {
  const { endpoints, members } = known;
  const { nodes } = await client.cluster({ signal });
  const told = toldBy(nodes, endpoints);
  const isCertain = (endpoint: string) =>
    endpoints.includes(endpoint) && (!members.includes(endpoint) || told.includes(endpoint));
  const all = [...new Set([...endpoints, ...told])];
  const answers = await Promise.all(
    all.map(async (endpoint) => isCertain(endpoint) || (await answersTo(known, endpoint, signal))),
  );
  const kept = all.filter((_, index) => answers[index]);
  return { endpoints: kept, members: kept.filter((endpoint) => told.includes(endpoint)) };
}

/** The members of a profile; those of a former release do not say which they are, but that a person named the first. */
export function membersOf({ endpoints, members = endpoints.slice(1) }: Profile): readonly string[] {
  return members;
}

/** Brings a profile up to date after one of its nodes did not answer, if that one was removed from the cluster. */
export async function followNodes(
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
  const told = toldBy(nodes, endpoints);
  // While a node is down, an address that does not answer may be that node's, by a name that the cluster does not use.
  if (members.every((member) => told.includes(member)) || nodes.some(({ state }) => state === "down")) return;
  profiles.follow(name, profile, await withOtherNodes({ endpoints, members, clientId, secret }, signal, client));
}

/**
 * Adds the nodes that joined the cluster to a profile that already reaches nodes at the addresses which the cluster reports. A profile
 * made with `--only`, or through a proxy or a forwarded port, does not, and stays as it is.
 */
export async function learnNodes(
  profiles: Profiles,
  name: string,
  { client, silentNodes }: { readonly client: Pick<DepositoClient, "cluster">; readonly silentNodes: SilentNodes },
  signal: AbortSignal,
): Promise<void> {
  const profile = profiles.find(name);
  if (profile?.clientId === undefined || profile.secret === undefined) return;
  const { endpoints, clientId, secret } = profile;
  const members = membersOf(profile);
  if (members.length === 0) return;
  const { nodes } = await client.cluster({ signal: withinAnswerLimit(signal) });
  if (!toldBy(nodes, endpoints).some((url) => members.includes(url))) return;
  const staying = nodes.filter(({ state, membership }) => state === "up" && membership !== "leaving");
  const unknown = [...new Set(toldBy(staying, endpoints))].filter(
    (url) => !endpoints.includes(url) && !silentNodes.has(url),
  );
  const answers = await Promise.all(unknown.map((url) => answersTo({ endpoints, clientId, secret }, url, signal)));
  // So that a node behind a firewall does not delay every command.
  for (const url of unknown.filter((_, index) => !answers[index])) silentNodes.add(url);
  const added = unknown.filter((_, index) => answers[index]);
  if (added.length > 0)
    profiles.follow(name, profile, { endpoints: [...endpoints, ...added], members: [...members, ...added] });
}

/**
 * The addresses of the nodes by the cluster. Credentials that were given to a node by TLS are not sent to others in the clear, and a
 * loopback address of a remote cluster would lead to a program on this machine.
 */
function toldBy(nodes: readonly ClusterNodeJson[], endpoints: readonly string[]): readonly string[] {
  const isSecure = endpoints.some((endpoint) => endpoint.startsWith("https:"));
  const told = nodes.map((node) => node.url ?? apiUrl(node));
  const isLocal = endpoints.some(isOnThisMachine);
  return told.filter((url) => (!isSecure || url.startsWith("https:")) && (isLocal || !isOnThisMachine(url)));
}

function isOnThisMachine(url: string): boolean {
  return /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(url).hostname);
}

function withinAnswerLimit(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(answerLimitMs)]);
}

async function answersTo(known: KnownClient, endpoint: string, signal: AbortSignal): Promise<boolean> {
  const client = new DepositoClient({ ...known, endpoints: [endpoint], retry: { limitMs: 0 } });
  try {
    const limited = withinAnswerLimit(signal);
    // Without a certificate to prove it, the address may be that of another program here, which must not get the secret.
    if (endpoint.startsWith("http:") && !known.endpoints.includes(endpoint)) {
      const answer = await fetch(`${endpoint}/livez`, { signal: limited, redirect: "error" });
      await answer.body?.cancel();
      if (!isSigned(answer)) return false;
    }
    await client.account({ signal: limited });
    return true;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
