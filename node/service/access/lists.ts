/**
 * Reads the lists of `catalog/access/access-index.ts`, and lets other requests run meanwhile. Until a cluster has that
 * index, the same entries are worked out from all rows of the client, which the earlier limits keep few.
 */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { ClientId } from "../../base/ids.ts";
import {
  type AccessEntry,
  type AccessList,
  entriesOfGroup,
  entriesOfKey,
  entriesOfPolicy,
  entryOfRow,
  isAccessIndexed,
  type KeyList,
} from "../../catalog/access/access-index.ts";
import { compareNames } from "../../catalog/model/names.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { type AccessKey, decodeKeyId, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { readGroup } from "../../catalog/tables/groups.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import {
  accessIndexRange,
  externalKeyRange,
  groupRange,
  keyBySecretRange,
  policyRange,
  textAfterClient,
} from "../../catalog/tables/keys.ts";
import { decodePolicy } from "../../catalog/tables/policies.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";

export type ListingOptions = Pick<ServiceOptions, "replication" | "openid"> & { readonly ticks: TickLimiter };

/** A row may hold a whole policy. */
const rowsPerTick = 20;
const rowsPerRead = 128;

/** Serves one request: without the index, it keeps what it has read. */
export class AccessLists {
  readonly #catalog: CatalogReader;
  readonly #ticks: TickLimiter;
  readonly #clientId: ClientId;
  #unindexed: Promise<ReadonlyMap<AccessList, readonly AccessEntry[]>> | undefined;

  constructor({ replication, ticks }: ListingOptions, clientId: ClientId) {
    this.#catalog = replication.catalog;
    this.#ticks = ticks;
    this.#clientId = clientId;
  }

  /** The keys or users whose positions follow `after`. */
  async *keys(list: KeyList, after = ""): AsyncGenerator<AccessKey, void> {
    let count = 0;
    for await (const entries of this.#pages(list, after))
      for (const { keyId } of entries) {
        if (++count % rowsPerTick === 0) await this.#ticks.acquire();
        const key = keyId && readAccessKey(this.#catalog, keyId);
        if (key !== undefined) yield key;
      }
  }

  /** The names that follow `after`, in a list that is ordered by name. */
  async *names(list: AccessList, after = ""): AsyncGenerator<string, void> {
    for await (const entries of this.#pages(list, after)) for (const { position } of entries) yield position;
  }

  async firstNames(list: AccessList, limit = Number.POSITIVE_INFINITY): Promise<readonly string[]> {
    const names: string[] = [];
    if (limit > 0) for await (const name of this.names(list)) if (names.push(name) === limit) break;
    return names;
  }

  async *#pages(list: AccessList, after: string): AsyncGenerator<readonly AccessEntry[], void> {
    if (isAccessIndexed(this.#catalog)) {
      const range = accessIndexRange(this.#clientId, `${list},`, after);
      for await (const rows of rangePages({ catalog: this.#catalog }, range, rowsPerRead))
        yield rows.map((row) => entryOfRow(list, row));
      return;
    }
    const entries = (await (this.#unindexed ??= this.#readAll())).get(list) ?? [];
    yield entries
      .filter(({ position }) => compareNames(position, after) > 0)
      .sort((one, other) => compareNames(one.position, other.position));
  }

  async #readAll(): Promise<ReadonlyMap<AccessList, readonly AccessEntry[]>> {
    const catalog = this.#catalog;
    const clientId = this.#clientId;
    const entries: AccessEntry[] = [];
    const add = async (range: KeyRange, entriesOf: (row: Row) => readonly AccessEntry[]): Promise<void> => {
      for await (const rows of rangePages({ catalog }, range, rowsPerRead))
        for (const [at, row] of rows.entries()) {
          if (at > 0 && at % rowsPerTick === 0) await this.#ticks.acquire();
          entries.push(...entriesOf(row));
        }
    };
    for (const range of [keyBySecretRange(clientId), externalKeyRange(clientId)])
      await add(range, ({ value }) => entriesOfKey(readAccessKey(catalog, decodeKeyId(value))));
    await add(groupRange(clientId), ({ key }) => {
      const name = textAfterClient(key);
      return entriesOfGroup(name, readGroup(catalog, clientId, name));
    });
    await add(policyRange(clientId), ({ key, value }) => entriesOfPolicy(textAfterClient(key), decodePolicy(value)));
    return Map.groupBy(entries, ({ list }) => list);
  }
}
