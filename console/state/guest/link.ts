/** What a guest's link is for, and whether it still works. */

import { computed, effect, signal } from "@preact/signals";
import type { OwnLinkJson } from "../../../client/wire/folder-links.ts";
import { client, signOutIfUnauthenticated } from "../session.ts";

/** A guest gets no events, so only asking shows that the link has ended, or what others have sent through it. */
const pollMs = 10_000;
/** The browser's clock may be ahead of the server's. */
const minPollMs = 1000;

/** Undefined until the link is read. It keeps its value after the link has ended. */
export const ownLink = signal<OwnLinkJson | undefined>(undefined);
/** Why the last attempt to read the link failed. */
export const linkError = signal<unknown>(undefined);
export const linkFolder = computed(() => ownLink.value?.folder ?? "");

/** Whether the link has no room left for a file of this size. False for anyone but the guest of an upload link. */
export function exceedsLimit(sizeBytes: number): boolean {
  const { leftBytes = Number.POSITIVE_INFINITY } = ownLink.value ?? {};
  return leftBytes === 0 || sizeBytes > leftBytes;
}

export async function refreshLink(): Promise<void> {
  try {
    ownLink.value = (await client.peek()?.folderLinks.own()) ?? ownLink.peek();
    linkError.value = undefined;
  } catch (error) {
    signOutIfUnauthenticated(error);
    linkError.value = error;
  }
}

/** Reads the link again and again while the page is visible, until the link ends. */
export function followLink(): void {
  const isVisible = signal(!document.hidden);
  document.addEventListener("visibilitychange", () => {
    isVisible.value = !document.hidden;
  });
  effect(() => {
    if (client.value === undefined || !isVisible.value) return undefined;
    let isFollowed = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = async () => {
      await refreshLink();
      const expiresAt = ownLink.peek()?.expiresAt;
      const leftMs = expiresAt === undefined ? pollMs : Date.parse(expiresAt) - Date.now();
      if (isFollowed) timer = setTimeout(poll, Math.min(Math.max(leftMs, minPollMs), pollMs));
    };
    void poll();
    return () => {
      isFollowed = false;
      clearTimeout(timer);
    };
  });
}
