/**
 * Collects the folders whose rules change on this node, so that one of the leader's scans visits only those. It knows
 * nothing from before its creation, so a scan begins with all of a client's folders.
 */

import { isDeepStrictEqual } from "node:util";
import type { ClientId } from "../../base/ids.ts";
import { decodeFolder } from "../../catalog/folders/folder.ts";
import { table } from "../../catalog/tables/key-space.ts";
import { parseBucketKey } from "../../catalog/tables/keys.ts";
import type { ChangedRow } from "../../catalog/tables/overlay.ts";
import type { Replication } from "../../consensus/types.ts";

/** Beyond this, all of a client's folders count as changed. */
const maxFoldersPerClient = 10_000;

export class RuleChanges {
  readonly #folders = new Map<ClientId, Set<string>>();
  /** Stops collecting. */
  readonly close: () => void;

  constructor({ changes }: Pick<Replication, "changes">) {
    this.close = changes.listen(({ ruleRows }) => {
      for (const row of ruleRows) this.#note(row);
    });
  }

  /** Returns the folders whose rules have changed since the last call. `""` stands for all. */
  take(clientId: ClientId): readonly string[] {
    const folders = [...(this.#folders.get(clientId) ?? [])];
    this.#folders.delete(clientId);
    return folders;
  }

  #note({ key, before, value }: ChangedRow): void {
    // Up to level 3, one row has all of a client's rules. Its key ends after the client, and so names the folder "".
    const { clientId, bucket: folder } = parseBucketKey(key);
    const rulesIn = (row: Uint8Array | undefined) => row && decodeFolder(folder, row).rules;
    if (key[0] === table.folder && isDeepStrictEqual(rulesIn(before), rulesIn(value))) return;
    const folders = this.#folders.get(clientId) ?? new Set();
    if (folders.has("")) return;
    this.#folders.set(clientId, folders.size < maxFoldersPerClient ? folders.add(folder) : new Set([""]));
  }
}

/** Drops each folder that lies under another. */
export function outermost(folders: readonly string[]): readonly string[] {
  const kept: string[] = [];
  // In sorted order, subfolders directly follow their parent.
  for (const folder of folders.toSorted()) {
    const last = kept.at(-1);
    if (last === undefined || !folder.startsWith(last)) kept.push(folder);
  }
  return kept;
}
