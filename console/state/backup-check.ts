/**
 * Runs the check of the backup that `deposito remote verify` runs. The caller asks for one page after another, and no
 * node keeps the result. So the check ends with its tab, and this browser remembers the last one.
 */

import { computed, effect, signal } from "@preact/signals";
import type { OperatorClient, RemoteVerification } from "../../client/index.ts";
import { baseUrl } from "./base-url.ts";
import { refreshCluster } from "./cluster.ts";
import { operator } from "./session.ts";
import { warnBeforeUnload } from "./transfers/warn-before-unload.ts";

export interface BackupCheck {
  /** Tells the checked backup from a later one of the same name. */
  readonly subject: string;
  readonly startedAt: number;
  readonly isFinished: boolean;
  /** What has been read so far. A check that has just begun has only these counts, and a stored one has no `losses`. */
  readonly found: Pick<RemoteVerification, "files" | "bytes" | "damagedFiles"> & Partial<RemoteVerification>;
  readonly error?: unknown;
}

export type Verdict = "damaged" | "unfinished" | "incomplete" | "empty" | "passed";

/** A check passes only if it has read every byte that a recovery point needs. */
export function verdictOf({ isFinished, found }: Pick<BackupCheck, "isFinished" | "found">): Verdict {
  const { damagedFiles, damagedBackups = 0, lostFiles = 0, backups = 0, skippedRemotes = [] } = found;
  if (damagedFiles + damagedBackups + lostFiles > 0) return "damaged";
  if (!isFinished) return "unfinished";
  if (skippedRemotes.length > 0) return "incomplete";
  return backups === 0 ? "empty" : "passed";
}

const storageKey = `deposito.backupCheck ${baseUrl}`;
const running = signal<AbortController | undefined>(undefined);

export const lastCheck = signal(load());
export const isChecking = computed(() => running.value !== undefined);

warnBeforeUnload(isChecking);
effect(() => {
  if (operator.value === undefined) stopCheck();
});
addEventListener("storage", ({ key }) => {
  if (key === storageKey && !isChecking.value) lastCheck.value = load();
});

export async function checkBackup(api: OperatorClient, name: string, subject: string): Promise<void> {
  const controller = new AbortController();
  running.value = controller;
  let check: BackupCheck = {
    subject,
    startedAt: Date.now(),
    isFinished: false,
    found: { files: 0, bytes: 0, damagedFiles: 0 },
  };
  const record = (change: Partial<BackupCheck>) => {
    check = { ...check, ...change };
    lastCheck.value = check;
    // The storage outlasts the session, so it gets no names of files.
    const stored = { ...check, error: undefined, found: { ...check.found, losses: undefined } };
    localStorage.setItem(storageKey, JSON.stringify(stored));
  };
  try {
    record({});
    const onProgress = (found: RemoteVerification) => record({ found });
    record({ found: await api.remotes.verify(name, { signal: controller.signal, onProgress }), isFinished: true });
  } catch (error) {
    if (!controller.signal.aborted) lastCheck.value = { ...check, error };
  } finally {
    running.value = undefined;
  }
  await refreshCluster();
}

export function stopCheck(): void {
  running.peek()?.abort();
}

function load(): BackupCheck | undefined {
  try {
    return (JSON.parse(localStorage.getItem(storageKey) ?? "null") as BackupCheck | null) ?? undefined;
  } catch {
    return undefined;
  }
}
