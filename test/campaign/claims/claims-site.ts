/** A real cluster with an encryption key, a remote and a few files, on which claims about its health are tried. */

import { readiness } from "../../../cli/local/cluster-api.ts";
import { DepositoClient, OperatorClient } from "../../../client/index.ts";
import { InProcessServer, root, rootVariables } from "../../server/in-process-server.ts";
import type { ApiClient } from "../../support/api-client.ts";
import type { Cluster } from "../../support/cluster.ts";
import { quickElections, testTimings } from "../../support/cluster-options.ts";
import type { Testbed } from "../testbed.ts";

export const minFreeBytes = 64 << 20;
export const claimsOptions = {
  encryption: true,
  config: {
    ...quickElections,
    autoEncryption: true,
    repair: testTimings.repair,
    limits: { ...testTimings.limits, minFreeBytes },
  },
};

const remote = "store";
export const remoteFolder = "remote/";
export const storeVariables = { ...rootVariables(), DEPOSITO_BUCKETS: remote };
/** Each file contains its own name. None has a single replica, because its holder could never stop. */
const names = ["local/", remoteFolder].flatMap((folder) => ["a", "b", "c"].map((name) => folder + name));

export interface ClaimsSite extends Pick<Testbed, "cluster" | "smallDisks"> {
  readonly client: ApiClient;
  /** The server behind the remote. */
  readonly store: InProcessServer;
}

/** Starts a testbed that was opened with `claimsOptions`. `after` gets the task that removes the remote's server. */
export async function openClaimsSite(
  { cluster, smallDisks }: Testbed,
  after: (cleanUp: () => Promise<void>) => void,
): Promise<ClaimsSite> {
  const store = await InProcessServer.create({ after });
  await store.start(storeVariables);
  await cluster.start();
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const endpoints = cluster.members.map(({ api }) => api);
  const operator = new OperatorClient({ endpoints, adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN });
  const credentials = { accessKeyId: root.id, secretAccessKey: root.secret };
  await operator.remotes.add({ name: remote, address: `${store.s3Url}/${remote}`, credentials });
  await new DepositoClient({ endpoints, ...client.credentials }).rules.set({ folder: remoteFolder, remote });
  const site = { cluster, smallDisks, client, store };
  for (const name of names) await deposit(site, name);
  return site;
}

export async function deposit({ cluster, client }: ClaimsSite, name: string): Promise<void> {
  await expectOfReadyNodes(cluster, `${name} is deposited`, async (node) => {
    const { status, slug } = await client.deposit(node, name, name);
    return status < 300 ? undefined : `${status} ${slug}`;
  });
}

/** @throws unless every ready node returns every file and takes a new one. `claim` says who promised that. */
export async function readAndWrite({ cluster, client }: ClaimsSite, claim: string): Promise<void> {
  await expectOfReadyNodes(cluster, `reads and writes succeed, because ${claim}`, async (node) => {
    for (const name of names) {
      const { status, slug, bytes } = await client.retrieve(node, name);
      if (bytes.toString() !== name) return `a read of ${name} returns ${status} ${slug}`;
    }
    const name = `written/${crypto.randomUUID()}`;
    const { status, slug } = await client.deposit(node, name, name);
    return status === 201 ? undefined : `a write returns ${status} ${slug}`;
  });
}

/** Retries until `failureAt` finds nothing on any node to which a load balancer might send a request. */
async function expectOfReadyNodes(
  cluster: Cluster,
  what: string,
  failureAt: (node: string) => Promise<string | undefined>,
): Promise<void> {
  let failures: string[] = [];
  const check = async () => {
    const ready: string[] = [];
    for (const { id, api, isRunning } of cluster.members) if (isRunning && (await readiness(api)).ready) ready.push(id);
    failures = ready.length === 0 ? ["no node is ready"] : [];
    for (const id of ready) {
      const failure = await failureAt(id).catch(String);
      if (failure !== undefined) failures.push(`${id}: ${failure}`);
    }
    return failures.length === 0 || undefined;
  };
  await cluster.eventually(what, check, () => failures.join("; "));
}
