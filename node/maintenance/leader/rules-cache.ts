import type { ClientId, LogIndex, Sha256 } from "../../base/ids.ts";
import { allFolders, rulesIn } from "../../catalog/folders/read-folders.ts";
import type { CatalogReader, ClientRecord } from "../../catalog/model/types.ts";
import { type FolderRules, readRules, rulesDigest } from "../../catalog/tables/rules.ts";

/** All rules of a client. They tell a walk where to look; it reads the rules of each file when it gets there. */
export interface ClientRules {
  /** In the order of their folders. */
  readonly all: readonly FolderRules[];
  /** Differs after any change of a rule, but not after that of another setting. */
  readonly fingerprint: Sha256;
}

/** Reads the folders of a client again only after one of them has changed. */
export class RulesCache {
  readonly #cached = new Map<ClientId, ClientRules & { readonly changedBy: LogIndex }>();

  clear(): void {
    this.#cached.clear();
  }

  /** @throws {DepositoError} what the catalog throws */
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
