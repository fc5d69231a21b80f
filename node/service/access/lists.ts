/** Reads the lists of `catalog/access/access-index.ts`, and lets other requests run meanwhile. */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { ClientId } from "../../base/ids.ts";
import { type AccessEntry, type AccessList, entryOfRow, type KeyList } from "../../catalog/access/access-index.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { type AccessKey, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { accessIndexRange } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { ServiceOptions } from "../options.ts";

export type ListingOptions = Pick<ServiceOptions, "replication" | "openid"> & { readonly ticks: TickLimiter };

/** A key's row may hold a whole policy. */
const rowsPerTick = 20;
const rowsPerRead = 128;

export class AccessLists {
  readonly #catalog: CatalogReader;
  readonly #ticks: TickLimiter;
  readonly #clientId: ClientId;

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
    const range = accessIndexRange(this.#clientId, `${list},`, after);
    for await (const rows of rangePages({ catalog: this.#catalog }, range, rowsPerRead))
      yield rows.map((row) => entryOfRow(list, row));
  }
}
