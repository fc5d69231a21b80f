/** Sums up the files and bytes of list entries, for the titles of dialogs and for progress. */

import type { Entry } from "./entries.ts";
import { folderUsage } from "./folder-usage.ts";

/** Includes the files in those folders whose usage is known. */
export interface SelectionTotals {
  readonly files: number;
  readonly size: number;
  /** The bytes of all replicas together. */
  readonly stored: number;
}

export function totalsOf(entries: readonly Entry[]): SelectionTotals {
  let [files, size, stored] = [0, 0, 0];
  for (const entry of entries) {
    const sum = entry.type === "folder" ? folderUsage.value.get(entry.name) : undefined;
    files += entry.type === "file" ? 1 : (sum?.files ?? 0);
    size += entry.type === "file" ? entry.size : (sum?.bytes ?? 0);
    stored += entry.type === "file" ? entry.size * entry.health.replicas : (sum?.replicaBytes ?? 0);
  }
  return { files, size, stored };
}
