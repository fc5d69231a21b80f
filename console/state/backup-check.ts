/**
 * Runs `deposito remote verify` on the backup, and then on each mirror. The caller asks for one page after another, and no
 * node keeps the result. So the check ends with its tab, and this browser remembers the last one.
 */

import { computed, effect, signal } from "@preact/signals";
import type { OperatorClient, RemoteVerification } from "../../client/index.ts";
import { baseUrl } from "./base-url.ts";
import { refreshCluster } from "./cluster.ts";
import { operator } from "./session.ts";
import { warnBeforeUnload } from "./transfers/warn-before-unload.ts";

/** A backup or a mirror. */
export interface CheckedStore {
  readonly name: string;
  /** Identifies the store, so that a remembered check is not shown for a later store of the same name. */
  readonly subject: string;
}

export interface StoreCheck extends CheckedStore {
  readonly isFinished: boolean;
  /**
   * What has been read so far. A check that has just begun has only the three counts. A check that was loaded from
   * `localStorage` has no `losses`.
   */
  readonly found: Pick<RemoteVerification, "files" | "bytes" | "damagedFiles"> & Partial<RemoteVerification>;
  readonly error?: unknown;
}

export interface BackupCheck {
  readonly startedAt: number;
  /** The backup is first. */
  readonly stores: readonly StoreCheck[];
}

/**
 * The results that a check can have, worst first. `other`: a restore would take a point that the cluster does not know.
 * `incomplete`: another remote with backups could not be read. `empty`: no backup was found.
 */
const verdicts = ["damaged", "other", "unfinished", "incomplete", "empty", "passed"] as const;
export type Verdict = (typeof verdicts)[number];

/**
 * Returns the worst verdict of the stores. A store passes only if the check has read every byte that a recovery point
 * needs.
 */
export function verdictOf(...stores: readonly Pick<StoreCheck, "isFinished" | "found">[]): Verdict {
  const all = stores.map(({ isFinished, found }): Verdict => {
    const { damagedFiles, damagedBackups = 0, lostFiles = 0, backups = 0, skippedRemotes = [] } = found;
    if (damagedFiles + damagedBackups + lostFiles > 0) return "damaged";
    if (found.otherPoint !== undefined) return "other";
    if (!isFinished) return "unfinished";
    if (skippedRemotes.length > 0) return "incomplete";
    return backups === 0 ? "empty" : "passed";
  });
  return verdicts.find((verdict) => all.includes(verdict)) ?? "unfinished";
}

export function unread(store: CheckedStore): StoreCheck {
  return { ...store, isFinished: false, found: { files: 0, bytes: 0, damagedFiles: 0 } };
}

const storageKey = `deposito.storeChecks ${baseUrl}`;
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

export async function checkBackup(api: OperatorClient, stores: readonly CheckedStore[]): Promise<void> {
  const controller = new AbortController();
  const { signal: stop } = controller;
  running.value = controller;
  let check: BackupCheck = { startedAt: Date.now(), stores: stores.map(unread) };
  const change = (name: string, fields: Partial<StoreCheck>) => {
    check = { ...check, stores: check.stores.map((each) => (each.name === name ? { ...each, ...fields } : each)) };
    lastCheck.value = check;
  };
  for (const { name } of stores) {
    const record = (fields: Partial<StoreCheck>) => {
      change(name, fields);
      // `localStorage` outlasts the session, so leave out the fields that may name files.
      const json = JSON.stringify(check, (key, value: unknown) =>
        ["error", "losses"].includes(key) ? undefined : value,
      );
      localStorage.setItem(storageKey, json);
    };
    try {
      record({});
      const onProgress = (found: RemoteVerification) => record({ found });
      record({ found: await api.remotes.verify(name, { signal: stop, onProgress }), isFinished: true });
    } catch (error) {
      if (stop.aborted) break;
      // Note the error and go on, so that one unreachable store does not keep the others from being checked.
      change(name, { error });
    }
  }
  running.value = undefined;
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
