import { DepositoError, hasCode } from "../base/errors.ts";
import {
  changedPublications,
  type Publication,
  type PublicationChange,
  type PublicName,
  readPublications,
} from "../catalog/publications.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { requireWhole } from "./allowed.ts";
import { Grant } from "./grant.ts";
import type { DepotOptions } from "./options.ts";
import { type AskedSetting, orderOnce } from "./order-once.ts";
import { blocksOf, type PublicBlock } from "./public-access.ts";
import type { SharedBarrier } from "./shared-barrier.ts";

/** So many folders of a client can be public. */
const mostFolders = 100;

/** The folders that a client shows to everyone. A key that may not do all that the client may is refused. */
export interface PublicationVerbs {
  /** In the order of the folders. @throws {DepositoError} `forbidden` */
  list(grant: Grant): Promise<readonly Publication[]>;
  /** Undefined: the folder is not public any more. @throws likewise, `name-taken`, `limit-reached` */
  set(grant: Grant, folder: string, change: PublicationChange, asked?: AskedSetting): Promise<Publication | undefined>;
  /** What S3's settings of the bucket that the folder lies in keep from becoming public. */
  blocks(grant: Grant, folder: string): ReadonlySet<PublicBlock>;
  /** What may be done by those who have no credentials; undefined: no folder has this public name. Passes the read barrier. */
  everyone(name: PublicName): Promise<Grant | undefined>;
}

export function publicationVerbs({ replication }: DepotOptions, barrier: SharedBarrier): PublicationVerbs {
  const { catalog } = replication;
  const all = (grant: Grant) => {
    requireWhole(grant, "publish folders");
    return readPublications(catalog, grant.clientId);
  };
  return {
    list: async (grant) => all(grant),
    async set(grant, folder, change, asked = {}) {
      if (changedPublications(all(grant), folder, change).length > mostFolders)
        throw new DepositoError("limit-reached", `${mostFolders} folders are public: unpublish some`);
      const { clientId } = grant;
      const standing = [...blocksOf(catalog, clientId, folder)];
      const blocks = change.blocks === undefined && standing.length > 0 ? standing : change.blocks;
      const command = { type: "set-publication", clientId, folder, ...change, blocks } as const;
      const outcome = await orderOnce(replication, command, asked, grant);
      if (outcome.type === "refused") throw refusalOf(refusalError(outcome));
      return all(grant).find((each) => each.folder === folder);
    },
    blocks: ({ clientId }, folder) => blocksOf(catalog, clientId, folder),
    async everyone(name) {
      await barrier.pass();
      return Grant.ofEveryone(catalog, name);
    },
  };
}

/** The log refuses only a name that way. */
function refusalOf(error: DepositoError): DepositoError {
  if (!hasCode(error, "precondition-failed")) return error;
  return new DepositoError("name-taken", `${error.message}: choose another`, { cause: error });
}
