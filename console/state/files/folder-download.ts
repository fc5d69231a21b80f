/** Downloads the open folder as one ZIP archive. */

import { computed } from "@preact/signals";
import type { DepositoClient } from "../../../client/index.ts";
import { guestLink } from "../guest/credentials.ts";
import { client, owner } from "../session.ts";
import { downloads, downloadZip, zipKey } from "../transfers/downloads.ts";

export const isZipRunning = computed(() => "share" in (downloads.value.get(zipKey) ?? {}));

export async function downloadFolder(folder: string): Promise<void> {
  const api = client.value;
  if (api === undefined) return;
  const setState = (state: { readonly share: number } | { readonly error: unknown }) => {
    downloads.value = new Map(downloads.value).set(zipKey, state);
  };
  setState({ share: 0 });
  const signedIn = owner.value;
  try {
    // The size decides whether the archive is buffered in memory or on disk.
    const bytes = await sizeOf(folder, api);
    if (owner.value === signedIn) await downloadZip([{ type: "folder", name: folder, key: "" }], folder, bytes);
  } catch (error) {
    if (owner.value === signedIn) setState({ error });
  }
}

async function sizeOf(prefix: string, api: DepositoClient): Promise<number> {
  if (guestLink === undefined) return (await api.usage({ prefix })).bytes;
  // A link may list files, but not ask for totals.
  let bytes = 0;
  for await (const { size } of api.list({ prefix })) bytes += size;
  return bytes;
}
