/** The access key with which the user is signed in, so that the console offers only what that key may do. */

import { computed, effect, signal } from "@preact/signals";
import type { ClientKey } from "../../../client/index.ts";
import { client, owner } from "../session.ts";

/** Undefined for a client's own secret, and until the key is read. The node enforces its limits in any case. */
export const ownKey = signal<ClientKey | undefined>(undefined);

export const mayAdd = computed(() => ownKey.value?.can !== "read");
/** Whether the user may replace, move and delete files. */
export const mayChange = computed(() => (ownKey.value?.can ?? "write") === "write");

effect(() => {
  void owner.value;
  ownKey.value = undefined;
});

export async function readOwnKey(): Promise<void> {
  const id = owner.peek();
  const keys = await client.peek()?.keys();
  if (owner.peek() === id) ownKey.value = keys?.find(({ keyId }) => keyId === id);
}
