/** Who may see the cluster's requests, and what the console picks from the recent failures. */

import { computed } from "@preact/signals";
import type { FailedRequestJson } from "../../client/index.ts";
import { hasFullAccess } from "./access/own-key.ts";
import { client, operator } from "./session.ts";

/** An operator sees all requests, and a client's administrator that client's. Undefined for everyone else. */
export const activityClient = computed(() => operator.value ?? (hasFullAccess.value ? client.value : undefined));

/** The names of the signed-in client's keys, by a failure's `caller`. */
export type KeyNames = ReadonlyMap<string | null, string | null>;

export async function readKeyNames(signal: AbortSignal): Promise<KeyNames> {
  const keys = (await client.peek()?.keys({ signal })) ?? [];
  return new Map(keys.map(({ keyId, label }) => [keyId, label]));
}

/** Returns the failures that have all words of `search`, in any of their texts or in their key's name. */
export function searchFailures(
  failures: readonly FailedRequestJson[],
  search: string,
  keyNames: KeyNames,
): FailedRequestJson[] {
  const words = search.toLowerCase().split(/\s+/);
  return failures.filter((failure) => {
    const { caller, client: clientId, address, operation, name, status, errorCode, reason, requestId, node } = failure;
    const fields = [caller, clientId, address, operation, name, status, errorCode, reason, requestId, node];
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
