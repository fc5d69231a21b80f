/**
 * The console's session: the user's credentials, sign-in and sign-out, and the API clients built from the credentials.
 * Signing in exchanges the secret for a session token that expires. Only the token is kept, in localStorage, where all
 * tabs of this origin find it (decision 13).
 */

import { batch, computed, signal } from "@preact/signals";
import {
  type ClientAccount,
  DepositoClient,
  DepositoProblem,
  OperatorClient,
  type RetryOptions,
} from "../../client/index.ts";
import { baseUrl } from "./base-url.ts";

export interface ClientCredentials {
  readonly clientId: string;
  readonly secret: string;
}

/** The credentials for requests. They hold session tokens in place of the secret and the admin token. */
export interface Session {
  readonly client?: ClientCredentials;
  /** Whether `client` is the root key, which also signs in as operator. */
  readonly isRoot?: boolean;
  readonly adminToken?: string;
}

/** The session in localStorage. Signing out removes it. */
interface StoredSession {
  readonly client?: { readonly id: string; readonly token: string; readonly isRoot: boolean };
  readonly operatorToken?: string;
  /** Tells the other tabs why the session ended, so that they keep their queued uploads. */
  readonly hasExpired?: boolean;
}

/** A proxy may serve several clusters under the paths of one origin. */
const storageKey = `deposito.session${baseUrl.slice(location.origin.length)}`;
/** The node that served the page, followed by the other nodes of the cluster as fallbacks. */
export const endpoints = signal<readonly string[]>([baseUrl]);

/** Whether a node that supports this level can be a fallback. An older one would refuse the token, and so sign out. */
export function acceptsSessions(level: number): boolean {
  return level >= 4;
}

/** A short retry limit, for requests that the user waits for and can repeat. */
const retry = { timeoutMs: 3000 };
/** For polling, which repeats anyway: each node is tried once. */
const noRetry = { timeoutMs: 1 };

/** The stored text that `session` reflects. */
let loadedText = localStorage.getItem(storageKey);
export const session = signal<Session>(sessionOf(parse(loadedText)));
/** Whether the last session ended because it expired or its credentials became invalid. */
export const hasExpired = signal(false);

addEventListener("storage", load);
// A page misses storage events while it is in the back-forward cache.
addEventListener("pageshow", load);

/**
 * The id of the signed-in client. Compare it to tell whether a response still belongs to the user: `client` also changes
 * with the secret, an operator's sign-in and the list of nodes.
 */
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
  const api = new DepositoClient({ endpoints: endpoints.value, ...credentials, retry });
  const signedIn = await api.account();
  const { token } = await api.openSession();
  batch(() => {
    addRole({ client: { id: credentials.clientId, token, isRoot: signedIn.root === true } });
    account.value = signedIn;
  });
}

/** @throws {DepositoProblem} `unauthenticated` */
export async function signInOperator(adminToken: string): Promise<void> {
  const { token } = await new OperatorClient({ endpoints: endpoints.value, adminToken, retry }).openSession();
  addRole({ operatorToken: token });
}

/** Signs out all tabs. */
export function signOut(): void {
  localStorage.removeItem(storageKey);
  load();
}

export async function refreshAccount(): Promise<void> {
  const id = owner.value;
  const result = await client.value?.account();
  if (owner.value === id) account.value = result;
}

/**
 * Signs out if `error` shows that the credentials are no longer valid. Pass only errors from requests made with the
 * current credentials.
 */
export function signOutIfUnauthenticated(error: unknown): void {
  if (!isUnauthenticated(error)) return;
  // If another tab has signed in or out meanwhile, the error is about a session that has already ended.
  if (localStorage.getItem(storageKey) === loadedText) save({ hasExpired: true });
  else load();
}

export function isUnauthenticated(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "unauthenticated";
}

function addRole(role: StoredSession): void {
  save({ ...parse(localStorage.getItem(storageKey)), ...role, hasExpired: false });
}

function save(stored: StoredSession): void {
  localStorage.setItem(storageKey, JSON.stringify(stored));
  load();
}

/** Applies the stored session, whichever tab has changed it. */
function load(): void {
  const text = localStorage.getItem(storageKey);
  if (text === loadedText) return;
  loadedText = text;
  const stored = parse(text);
  batch(() => {
    if (stored.client?.token !== session.peek().client?.secret) account.value = undefined;
    hasExpired.value = stored.hasExpired === true;
    session.value = sessionOf(stored);
  });
}

/** Another program may have used this origin before, and left anything under the key. */
function parse(text: string | null): StoredSession {
  try {
    return { ...(JSON.parse(text ?? "{}") as StoredSession) };
  } catch {
    return {};
  }
}

function sessionOf({ client: key, operatorToken }: StoredSession): Session {
  return {
    ...(key?.token !== undefined && { client: { clientId: key.id, secret: key.token }, isRoot: key.isRoot }),
    ...(operatorToken !== undefined && { adminToken: operatorToken }),
  };
}
