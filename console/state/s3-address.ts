/** The public address of S3. Behind a proxy the node may not know it, and the user tells this browser instead. */

import { computed, signal } from "@preact/signals";
import { isS3Guessed } from "../../client/connection/s3-address.ts";
import { baseUrl } from "./base-url.ts";
import { cluster } from "./cluster.ts";

const storageKey = `deposito.s3Address ${baseUrl}`;

/** What the user has typed, which may not be an address yet. */
export const typedS3Address = signal(localStorage.getItem(storageKey) ?? "");

export const needsS3Address = computed(() => cluster.value !== undefined && isS3Guessed(cluster.value, baseUrl));

/** Without a final slash. Undefined if the node does not serve S3, or the user has yet to give the address. */
export const s3Address = computed(() =>
  needsS3Address.value ? parseAddress(typedS3Address.value) : (cluster.value?.s3 ?? undefined),
);

export function setS3Address(typed: string): void {
  typedS3Address.value = typed;
  localStorage.setItem(storageKey, typed);
}

function parseAddress(typed: string): string | undefined {
  const text = typed.trim();
  if (!/^https?:\/\/[^\s?#@]+$/i.test(text) || !URL.canParse(text)) return undefined;
  return new URL(text).href.replace(/\/$/, "");
}
