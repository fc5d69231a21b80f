/** The API calls needed to start a local cluster: readiness check, cluster status and client registration. */

import { basic as basicField } from "../../client/base/headers.ts";
import { type ClientOptions, type ClusterStatusJson, DepositoClient, OperatorClient } from "../../client/index.ts";
import type { Secrets } from "./cluster-file.ts";

/** The credentials of a client. */
export type Credentials = Pick<ClientOptions, "clientId" | "secret">;

const defaultTimeoutMs = 5000;
/** No retries, because the caller polls. */
const noRetry = { timeoutMs: 0 };

export function basicAuth({ clientId, secret }: Credentials): string {
  return basicField(clientId, secret);
}

/** Returns whether a node is ready and, if not, its reasons. */
export async function readiness(api: string): Promise<{ readonly ready: boolean; readonly reasons: string }> {
  try {
    const response = await fetch(`${api}/readyz`, { signal: AbortSignal.timeout(defaultTimeoutMs) });
    const text = await response.text();
    return { ready: response.ok, reasons: response.ok ? "" : text };
  } catch {
    return { ready: false, reasons: "no response" };
  }
}

/** Returns the cluster status as one node sees it, or undefined if the request fails. */
export async function clusterStatus(
  api: string,
  { DEPOSITO_ADMIN_TOKEN: adminToken }: Secrets,
  timeoutMs = defaultTimeoutMs,
): Promise<ClusterStatusJson | undefined> {
  try {
    const operator = new OperatorClient({ endpoints: [api], adminToken, retry: noRetry });
    return await operator.cluster({ signal: AbortSignal.timeout(timeoutMs) });
  } catch {
    return undefined; // refused, broken or too slow
  }
}

/** Registers a new client. `secrets` is needed if only operators may register clients. */
export async function registerClient(
  api: string,
  { label, secrets }: { readonly label?: string | undefined; readonly secrets?: Secrets | undefined } = {},
): Promise<Credentials> {
  const adminToken = secrets?.DEPOSITO_ADMIN_TOKEN;
  const { clientId, secret } = await DepositoClient.register({ endpoints: [api], label, adminToken });
  return { clientId, secret };
}
