/** Who may see the cluster's requests, and what the console picks from the recent failures. */

import { computed } from "@preact/signals";
import type { FailedRequestJson } from "../../client/index.ts";
import { keyList } from "../../client/operations/lists.ts";
import { hasFullAccess } from "./access/own-key.ts";
import { client, operator } from "./session.ts";

/** An operator sees all requests, and a client's administrator that client's. Undefined for everyone else. */
export const activityClient = computed(() => operator.value ?? (hasFullAccess.value ? client.value : undefined));

/** The names of the signed-in client's keys, by a failure's `caller`. */
export type KeyNames = ReadonlyMap<string | null, string | null>;

const keysInPage = 1000;
/** The callers after these are shown by their ids. */
const maxSearches = 20;

/** Reads the first page of keys, and searches for each of `callers` that is not on it. */
export async function readKeyNames(callers: readonly string[], signal: AbortSignal): Promise<KeyNames> {
  const api = client.peek();
  const names = new Map<string, string | null>();
  if (api === undefined) return names;
  const read = async (search?: string) => {
    const page = await keyList(api)({ search, limit: keysInPage, signal });
    for (const { keyId, label } of page.entries) names.set(keyId, label);
    return page;
  };
  if ((await read()).next === undefined) return names;
  for (const caller of callers.filter((each) => !names.has(each)).slice(0, maxSearches)) await read(caller);
  return names;
}

/** The method and the operation, as in `PUT /v1/files/{name}`. */
export function requestText({ method, operation }: FailedRequestJson): string {
  return `${method} ${operation}`;
}

/** The search, if it can be a request's id. The nodes must look for that, because a list has only the latest of similar failures. */
export function requestIdIn(search: string): string | undefined {
  return /^\s*([\x21-\x7e]{1,128})\s*$/.exec(search)?.[1];
}

/** Returns the failures that have all words of `search`, in any of their texts or in their key's name. */
export function searchFailures(
  failures: readonly FailedRequestJson[],
  search: string,
  keyNames: KeyNames,
): FailedRequestJson[] {
  const words = search.toLowerCase().split(/\s+/);
  return failures.filter((failure) => {
    const { caller, client: clientId, address, name, status, errorCode, reason, requestId, node } = failure;
    const fields = [caller, clientId, address, requestText(failure), name, status, errorCode, reason, requestId, node];
    const searched = [...fields, keyNames.get(caller)].join(" ").toLowerCase();
    return words.every((word) => searched.includes(word));
  });
}

/** Maps each caller to its newest 401 or 403. `failures` is newest first. */
export function lastRefusals(failures: readonly FailedRequestJson[]): Map<string, FailedRequestJson> {
  const refusals = new Map<string, FailedRequestJson>();
  for (const failure of failures) {
    const { caller, status } = failure;
    if (caller !== null && (status === 401 || status === 403) && !refusals.has(caller)) refusals.set(caller, failure);
  }
  return refusals;
}
