/**
 * The console's session: the user's credentials, sign-in and sign-out, and the API clients built from the credentials.
 * Secrets stay in this tab, in memory and in sessionStorage, so that they survive a reload.
 */

import { computed, effect, signal } from "@preact/signals";
import {
  type ClientAccount,
  DepositoClient,
  DepositoProblem,
  OperatorClient,
  type RetryOptions,
} from "../../client/index.ts";

export interface ClientCredentials {
  readonly clientId: string;
  readonly secret: string;
}

export interface Session {
  readonly client?: ClientCredentials;
  /** Whether `client` is the root key, which also signs in as operator. */
  readonly isRoot?: boolean;
  readonly adminToken?: string;
}

const storageKey = "deposito.session";
/** The node that served the page, followed by the other nodes of the cluster as fallbacks. */
export const endpoints = signal<readonly string[]>([location.origin]);

/** A short retry limit, for requests that the user waits for and can repeat. */
const retry = { timeoutMs: 3000 };
/** For polling, which repeats anyway: each node is tried once. */
const noRetry = { timeoutMs: 1 };

export const session = signal<Session>(JSON.parse(sessionStorage.getItem(storageKey) ?? "{}") as Session);
/** Whether the last session ended because its credentials became invalid. */
export const hasExpired = signal(false);

effect(() => sessionStorage.setItem(storageKey, JSON.stringify(session.value)));

/** The id of the signed-in client. Unlike `client`, it does not change with the secret or an operator's sign-in. */
export const owner = computed(() => session.value.client?.clientId);

export const client = computed(() => {
  const credentials = session.value.client;
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry });
});

/** Like `client`, but with the library's longer default retry limit, for file transfers. */
export const transferClient = computed(() => newTransferClient({}));

/** Creates a client with its own retry policy, for one transfer. Returns undefined if no client is signed in. */
export function newTransferClient(retryOptions: RetryOptions): DepositoClient | undefined {
  const credentials = session.value.client;
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry: retryOptions });
}

export const operator = computed(() => {
  const { adminToken, client: key, isRoot = false } = session.value;
  const credentials = adminToken === undefined ? isRoot && key : { adminToken };
  return credentials ? new OperatorClient({ endpoints: endpoints.value, ...credentials, retry }) : undefined;
});

/** The client that polls the cluster status. It uses the admin token if an operator is signed in. */
export const statusClient = computed(() => {
  const { adminToken, client: credentials } = session.value;
  if (adminToken !== undefined) return new OperatorClient({ endpoints: endpoints.value, adminToken, retry: noRetry });
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry: noRetry });
});

export const account = signal<ClientAccount | undefined>(undefined);

/** @throws {DepositoProblem} `unauthenticated` */
export async function signInClient(credentials: ClientCredentials): Promise<void> {
  account.value = await new DepositoClient({ endpoints: endpoints.value, ...credentials, retry }).account();
  hasExpired.value = false;
  session.value = { ...session.value, client: credentials, isRoot: account.value.root === true };
}

/** @throws {DepositoProblem} `unauthenticated` */
export async function signInOperator(adminToken: string): Promise<void> {
  await new OperatorClient({ endpoints: endpoints.value, adminToken, retry }).cluster();
  hasExpired.value = false;
  session.value = { ...session.value, adminToken };
}

export function signOut(): void {
  account.value = undefined;
  session.value = {};
}

export async function refreshAccount(): Promise<void> {
  const api = client.value;
  const result = await api?.account();
  if (client.value === api) account.value = result;
}

/**
 * Signs out if `error` shows that the credentials are no longer valid. Pass only errors from requests made with the
 * current credentials.
 */
export function signOutIfUnauthenticated(error: unknown): void {
  if (!isUnauthenticated(error)) return;
  hasExpired.value = true; // set first, so that effects of the sign-out can see the reason
  signOut();
}

export function isUnauthenticated(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "unauthenticated";
}
