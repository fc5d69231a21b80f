import type { ClientId, NodeId } from "../../../node/base/ids.ts";
import { foldersIn } from "../../../node/catalog/folders/read-folders.ts";
import type { PublicName } from "../../../node/catalog/model/names.ts";
import type { CatalogView } from "../../../node/catalog/model/types.ts";
import { parsePublicName, readPublicNameOwner } from "../../../node/catalog/tables/publications.ts";
import { assertCheck } from "./violation.ts";

/** What the clients of a world ask for: fewer than there are clients. */
export const publicNames = ["show", "window"].map((name) => parsePublicName(name) as PublicName);

/** The folder that each of them publishes. */
export const publishedBucket = "shown/";

/** In the catalog of each node a public name has one owner, who knows of it. */
export class PublicNameChecks {
  readonly #clients = new Set<ClientId>();

  /** One of the clients that publish folders. */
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
        return `by ${node} the public name ${name} is that of ${owner}, and ${owners.join(" and ") || "nobody"} has it`;
      });
    }
  }
}
