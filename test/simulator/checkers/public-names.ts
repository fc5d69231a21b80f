/** Checks that in every node's catalog a public name has at most one owner, and that the owner's folder agrees. */

import type { ClientId, NodeId } from "../../../node/base/ids.ts";
import { foldersIn } from "../../../node/catalog/folders/read-folders.ts";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import type { CatalogView } from "../../../node/catalog/model/types.ts";
import { parsePublicName, readPublicNameOwner } from "../../../node/catalog/tables/publications.ts";
import { assertCheck } from "./violation.ts";

/** The names that the clients compete for. There are fewer names than clients. */
export const publicNames = ["show", "window"].map((name) => parsePublicName(name) as PublicName);

/** The folder that each client publishes. */
export const publishedBucket = "shown/";

export class PublicNameChecks {
  readonly #clients = new Set<ClientId>();

  /** Registers a client that publishes folders. */
  watch(client: ClientId): void {
    this.#clients.add(client);
  }

  onApplied(node: NodeId, catalog: CatalogView | undefined): void {
    if (catalog === undefined || this.#clients.size === 0) return;
    for (const name of publicNames) {
      const owner = readPublicNameOwner(catalog, name);
      const owners = [...this.#clients].filter((id) =>
        foldersIn(catalog, id, publishedBucket).some(({ publication }) => publication?.name === name),
      );
      assertCheck("OneOwner", owners.length === (owner === undefined ? 0 : 1) && owners[0] === owner, () => {
        return `on ${node} the public name ${name} is owned by ${owner}, but used by ${owners.join(" and ") || "nobody"}`;
      });
    }
  }
}
