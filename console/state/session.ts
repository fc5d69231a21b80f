/**
 * The console's session: the user's credentials, sign-in and sign-out, and the API clients built from the credentials.
 * Signing in exchanges the secret for a session token that expires. Only the token is kept, in localStorage, where all
 * tabs of this origin find it (decision 13). The guest of a link has a session in memory only, and never reads or
 * writes the stored one.
 */

import { batch, computed, signal } from "@preact/signals";
import { BodyLimit } from "../../client/connection/body-limit.ts";
import {
  type ClientAccount,
  DepositoClient,
  DepositoProblem,
  OperatorClient,
  type PasswordChange,
  type RetryOptions,
} from "../../client/index.ts";
import { baseUrl } from "./base-url.ts";
import { confirm } from "./consent.ts";
import { guestLink } from "./guest/credentials.ts";

export interface ClientCredentials {
  readonly clientId: string;
  readonly secret: string;
}

/** The credentials for requests. They hold session tokens in place of the secret and the admin token. */
export interface Session {
  readonly client?: ClientCredentials;
  /** Whether `client` also signs in as operator, as root and its administrators do. */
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
/** While a tab changes the password, this holds the time until which all tabs wait for its new token. */
const renewalKey = `${storageKey} renewal`;
const maxRenewalMs = 30_000;
/** The node that served the page, followed by the other nodes of the cluster as fallbacks. */
export const endpoints = signal<readonly string[]>([baseUrl]);

/** A short retry limit, for requests that the user waits for and can repeat. */
const retry = { timeoutMs: 3000 };
/** For polling, which repeats anyway: each node is tried once. */
const noRetry = { timeoutMs: 1 };
/** The next sign-in waits for a sign-out, so a node that hangs must not hold it up. */
const signOutTimeoutMs = 10_000;

/** The stored text that `session` reflects. */
let loadedText = guestLink === undefined ? localStorage.getItem(storageKey) : null;
export const session = signal<Session>(
  guestLink?.credentials === undefined ? sessionOf(parse(loadedText)) : { client: guestLink.credentials },
);
/** Whether the last session ended because it expired or its credentials became invalid. */
export const hasExpired = signal(false);
/** Whether the last sign-out reached only this browser, because no node confirmed it. */
export const isSignOutUnconfirmed = signal(false);
/** The request of the last sign-out. It would also end a session that is opened before it is done. */
let endingSessions: Promise<void> = Promise.resolve();

if (guestLink === undefined) {
  addEventListener("storage", load);
  // A page misses storage events while it is in the back-forward cache.
  addEventListener("pageshow", load);
}

/**
 * The id of the signed-in client. Compare it to tell whether a response still belongs to the user: `client` also changes
 * with the secret, an operator's sign-in and the list of nodes.
 */
export const owner = computed(() => session.value.client?.clientId);

export const client = computed(() => {
  const credentials = session.value.client;
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry, confirm });
});

/** Shared, so that only the first upload has to find out what a proxy lets through. */
const bodyLimit = new BodyLimit();

/** Like `client`, but with the library's longer default retry limit, for file transfers. */
export const transferClient = computed(() => newTransferClient({}));

/** Creates a client with its own retry policy, for one transfer. Returns undefined if no client is signed in. */
export function newTransferClient(retryOptions: RetryOptions): DepositoClient | undefined {
  const credentials = session.value.client;
  return credentials === undefined
    ? undefined
    : new DepositoClient({ endpoints: endpoints.value, ...credentials, retry: retryOptions, confirm, bodyLimit });
}

export const operator = computed(() => {
  const { adminToken, client: key, isRoot = false } = session.value;
  const credentials = adminToken === undefined ? isRoot && key : { adminToken };
  return credentials ? new OperatorClient({ endpoints: endpoints.value, ...credentials, retry, confirm }) : undefined;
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
  await endingSessions;
  const api = new DepositoClient({ endpoints: endpoints.value, ...credentials, retry });
  const signedIn = await api.account();
  const { token } = await api.openSession();
  batch(() => {
    addRole({ client: { id: credentials.clientId, token, isRoot: isOperator(signedIn) } });
    account.value = signedIn;
  });
}

/** Signs in with a session that a node has opened for a person from the OpenID provider. */
export function adoptSession({ id, token }: { readonly id: string; readonly token: string }): void {
  addRole({ client: { id, token, isRoot: false } });
}

/** Resolves when the last sign-out is done. Leaving the page earlier would cancel its request. */
export function sessionsEnded(): Promise<void> {
  return endingSessions;
}

/** @throws {DepositoProblem} `unauthenticated` */
export async function signInOperator(adminToken: string): Promise<void> {
  const { token } = await new OperatorClient({ endpoints: endpoints.value, adminToken, retry }).openSession();
  addRole({ operatorToken: token });
}

/** Signs out all tabs at once, and then has a node end the sessions of this user or key everywhere. */
export function signOut(): void {
  const api = client.peek();
  localStorage.removeItem(storageKey);
  load();
  if (api === undefined) return;
  endingSessions = api.endSessions({ signal: AbortSignal.timeout(signOutTimeoutMs) }).catch((error: unknown) => {
    isSignOutUnconfirmed.value = !isUnauthenticated(error);
  });
}

/** Changes the signed-in user's password. That ends the user's sessions, so this opens a new one for all tabs. */
export async function changePassword(change: PasswordChange): Promise<void> {
  const [api, clientId] = [client.peek(), owner.peek()];
  if (api === undefined || clientId === undefined) return;
  localStorage.setItem(renewalKey, String(Date.now() + maxRenewalMs));
  try {
    await api.changePassword(change);
    if (owner.peek() === clientId) await signInClient({ clientId, secret: change.password });
  } finally {
    localStorage.removeItem(renewalKey);
  }
}

export async function refreshAccount(): Promise<void> {
  if (guestLink !== undefined) return; // a link has no account
  const id = owner.value;
  const result = await client.value?.account();
  if (owner.value !== id) return;
  account.value = result;
  // A user can be promoted or demoted during a session.
  const key = parse(localStorage.getItem(storageKey)).client;
  if (result !== undefined && key !== undefined && key.id === id && key.isRoot !== isOperator(result))
    addRole({ client: { ...key, isRoot: isOperator(result) } });
}

function isOperator(signedIn: ClientAccount): boolean {
  return signedIn.operator === true;
}

/**
 * Signs out if `error` shows that the credentials are no longer valid. Pass only errors from requests made with the
 * current credentials.
 */
export function signOutIfUnauthenticated(error: unknown): void {
  if (!isUnauthenticated(error)) return;
  if (guestLink !== undefined)
    return batch(() => {
      hasExpired.value = true;
      session.value = {};
    });
  if (Number(localStorage.getItem(renewalKey)) > Date.now()) return;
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
    isSignOutUnconfirmed.value = false;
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
