/**
 * Caches each client's folder rules for the leader's lifecycle and version expiry scans. It reloads a client's rules
 * only after one of the client's folders has changed.
 */

import type { ClientId, LogIndex, Sha256 } from "../../base/ids.ts";
import { allFolders, rulesIn } from "../../catalog/folders/read-folders.ts";
import type { CatalogReader, ClientRecord } from "../../catalog/model/types.ts";
import { type FolderRules, readRules, rulesDigest } from "../../catalog/tables/rules.ts";

/**
 * All rules of a client. A scan uses them only to choose where to look; it reads each file's rules again before acting.
 */
export interface ClientRules {
  /** Sorted by folder. */
  readonly all: readonly FolderRules[];
  /** Changes when any rule changes, but not when another folder setting does. */
  readonly fingerprint: Sha256;
}

export class RulesCache {
  readonly #cached = new Map<ClientId, ClientRules & { readonly changedBy: LogIndex }>();

  /** @throws {DepositoError} if the catalog cannot be read */
  async of(catalog: CatalogReader, client: ClientRecord): Promise<ClientRules> {
    const { clientId, folders } = client;
    if (folders === undefined) return withFingerprint(readRules(catalog, client));
    const cached = this.#cached.get(clientId);
    if (cached?.changedBy === folders.changedBy) return cached;
    const rules = withFingerprint(rulesIn(await allFolders(catalog, clientId)));
    this.#cached.set(clientId, { ...rules, changedBy: folders.changedBy });
    return rules;
  }
}

function withFingerprint(all: readonly FolderRules[]): ClientRules {
  return { all, fingerprint: rulesDigest(all) };
}
