import { computed, effect, signal } from "@preact/signals";
import {
  type ClientAccount,
  DepositoClient,
  DepositoProblem,
  OperatorClient,
  type RetryOptions,
} from "../../client/index.ts";

// The credentials of the user. Secrets are only in this tab: in its memory, and in its sessionStorage to survive a reload.

export interface ClientCredentials {
  readonly clientId: string;
  readonly secret: string;
}

export interface Session {
  readonly client?: ClientCredentials;
  readonly adminToken?: string;
}

const storageKey = "deposito.session";
/** The node that the page came from, and those of its group that are asked when it does not answer. */
export const endpoints = signal<readonly string[]>([location.origin]);

/** For requests that a person waits for, and can repeat. */
const retry = { limitMs: 3000 };
/** For requests that are repeated anyway: each node is asked once. */
const noRetry = { limitMs: 1 };

export const session = signal<Session>(JSON.parse(sessionStorage.getItem(storageKey) ?? "{}") as Session);
/** Why the last session ended by itself. */
export const hasExpired = signal(false);

effect(() => sessionStorage.setItem(storageKey, JSON.stringify(session.value)));

/** The client whose files the page shows; it does not change with the secret or the operator. */
export const owner = computed(() => session.value.client?.clientId);

export const client = computed(() => {
  const credentials = session.value.client;
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry });
});

/** The same client with more patience, for the bytes of files. */
export const transferClient = computed(() => newTransferClient({}));

/** The same for one transfer, with a patience of its own; undefined where no client is signed in. */
export function newTransferClient(retryOptions: RetryOptions): DepositoClient | undefined {
  const credentials = session.value.client;
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry: retryOptions });
}

export const operator = computed(() => {
  const { adminToken } = session.value;
  return adminToken === undefined ? undefined : new OperatorClient({ endpoints: endpoints.value, adminToken, retry });
});

/** Asks for the state of the cluster, as the operator where there is one. */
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
  session.value = { ...session.value, client: credentials };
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

/** Ends the session if its secret was replaced elsewhere. Call it only with an error of the present credentials. */
export function signOutIfUnauthenticated(error: unknown): void {
  if (!isUnauthenticated(error)) return;
  hasExpired.value = true; // first: who sees the session end can tell why
  signOut();
}

export function isUnauthenticated(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "unauthenticated";
}
