/** Collects, while a backup is read, what a restore must know or tell: its members, its lineage, its keys, and who has access. */

import { readWebhooks } from "../catalog/events/webhooks.ts";
import { decodeFolder } from "../catalog/folders/folder.ts";
import type { CatalogView, MemberRecord } from "../catalog/model/types.ts";
import { readRemotes } from "../catalog/remotes/read-remotes.ts";
import { decodeAccessKey } from "../catalog/tables/access-keys.ts";
import { type ClusterKeysRow, readClusterKeys } from "../catalog/tables/cluster-keys.ts";
import { table } from "../catalog/tables/key-space.ts";
import { keyText, parseAccessKeyKey, textAfterClient } from "../catalog/tables/keys.ts";
import { type Lineage, readLineage } from "../catalog/tables/lineage.ts";
import { decodePublications, type PublicationSettings } from "../catalog/tables/publications.ts";
import { readMembers } from "../catalog/tables/read-rows.ts";
import { isRemotesKey } from "../catalog/tables/remote-keys.ts";
import type { BackupRow } from "./read.ts";

/** The credentials, publications and webhooks that a restore brings back. */
export interface Access {
  clients: number;
  /** Without the root key. Service accounts count as keys. */
  keys: number;
  users: number;
  publishedFolders: number;
  /** The first few of those. */
  readonly publicNames: string[];
  readonly webhookNames: string[];
}

const maxPublicNames = 10;

export class BackupSurvey {
  readonly access: Access = { clients: 0, keys: 0, users: 0, publishedFolders: 0, publicNames: [], webhookNames: [] };
  readonly #rows = new Map<string, Uint8Array>();
  readonly #view: CatalogView = { get: (key) => this.#rows.get(keyText(key)) };

  /** @throws {DepositoError} `catalog-damaged` */
  add(rows: readonly BackupRow[]): void {
    for (const { key, value } of rows) {
      const [kind] = key;
      if (kind === table.members || kind === table.ancestors || kind === table.meta || kind === table.clusterKeys)
        this.#rows.set(keyText(key), value);
      else if (isRemotesKey(key)) this.#rows.set(keyText(key), value);
      else if (kind === table.webhooks) this.#addWebhooks(value);
      else if (kind === table.client) this.access.clients += 1;
      else if (kind === table.accessKey) this.#addKey({ key, value });
      else if (kind === table.folder) this.#addPublication(decodeFolder(textAfterClient(key), value).publication);
      else if (kind === table.publications) for (const each of decodePublications(value)) this.#addPublication(each);
    }
  }

  get members(): readonly MemberRecord[] {
    return readMembers(this.#view);
  }

  get hasRemotes(): boolean {
    return readRemotes(this.#view).length > 0;
  }

  get lineage(): Lineage {
    return readLineage(this.#view);
  }

  get clusterKeys(): ClusterKeysRow {
    return readClusterKeys(this.#view);
  }

  #addKey({ key, value }: BackupRow): void {
    const { isUser, isRoot } = decodeAccessKey(parseAccessKeyKey(key), value);
    if (isRoot !== true) this.access[isUser === true ? "users" : "keys"] += 1;
  }

  #addWebhooks(value: Uint8Array): void {
    for (const { name } of readWebhooks({ get: () => value })) this.access.webhookNames.push(name);
  }

  #addPublication(publication: PublicationSettings | undefined): void {
    if (publication === undefined) return;
    this.access.publishedFolders += 1;
    if (this.access.publicNames.length < maxPublicNames) this.access.publicNames.push(publication.name);
  }
}
