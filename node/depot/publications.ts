import { DepositoError, hasCode } from "../base/errors.ts";
import type { Folder } from "../catalog/folders/folder.ts";
import { allFolders, readFolder } from "../catalog/folders/lookup.ts";
import { nameBefore } from "../catalog/names.ts";
import type { Publication, PublicationChange, PublicName } from "../catalog/publications.ts";
import type { FileRecord } from "../catalog/types.ts";
import { accessTo, hasPublicAcl, type PublicAccess } from "../catalog/visibility.ts";
import { requireWhole } from "./allowed.ts";
import { requireFewFolders } from "./folders/limits.ts";
import type { FolderOptions } from "./folders/options.ts";
import { Grant } from "./grant.ts";
import { type AskedSetting, orderSetting } from "./order-once.ts";
import { withBlocks } from "./released/buckets.ts";
import type { SharedBarrier } from "./shared-barrier.ts";

/** The folders that a client shows to everyone. A key that may not do all that the client may is refused. */
export interface PublicationVerbs {
  /** In the order of the folders. @throws {DepositoError} `forbidden` */
  list(grant: Grant): Promise<readonly Publication[]>;
  /** Undefined: the folder is not public any more. @throws likewise, `name-taken`, `limit-reached` */
  set(grant: Grant, folder: string, change: PublicationChange, asked?: AskedSetting): Promise<Publication | undefined>;
  /** What a publication of the client comes to, after its bucket's blocks and ownership. */
  access(grant: Grant, publication: Publication): PublicAccess | undefined;
  /** Whether a version's ACL is `public-read`, and was set since its bucket was last unpublished. */
  hasPublicAcl(version: FileRecord): boolean;
  /** What may be done by those who have no credentials; undefined: no folder has this public name. Passes the read barrier. */
  everyone(name: PublicName): Promise<Grant | undefined>;
}

export function publicationVerbs(options: FolderOptions, barrier: SharedBarrier): PublicationVerbs {
  const { replication } = options;
  const { catalog } = replication;
  return {
    async list(grant) {
      requireWhole(grant, "publish folders");
      return (await allFolders(catalog, grant.clientId)).flatMap((folder) => publicationOf(folder) ?? []);
    },
    async set(grant, folder, change, asked = {}) {
      requireWhole(grant, "publish folders");
      const { clientId } = grant;
      const current = () => publicationOf(readFolder(catalog, clientId, folder));
      const isNew = typeof change.name === "string" && current() === undefined;
      await requireFewFolders(catalog, clientId, "publication", isNew ? 1 : 0);
      const terms = { ...withBlocks(options, grant, folder), ...change };
      try {
        await orderSetting(replication, { type: "set-publication", clientId, folder, ...terms }, asked, grant);
      } catch (error) {
        throw refusalOfName(error);
      }
      return current();
    },
    access: ({ clientId }, { folder: prefix, ...publication }) =>
      accessTo(catalog, clientId, { ...readFolder(catalog, clientId, prefix), prefix, publication }),
    hasPublicAcl: (version) =>
      hasPublicAcl(catalog, version.clientId, nameBefore(version.name) ?? version.name, version),
    async everyone(name) {
      await barrier.pass();
      return Grant.ofEveryone(catalog, name);
    },
  };
}

function publicationOf(folder: Folder | undefined): Publication | undefined {
  return folder?.publication && { folder: folder.prefix, ...folder.publication };
}

/** The log refuses a public name that is taken as a failed precondition. */
export function refusalOfName(error: unknown): unknown {
  if (!hasCode(error, "precondition-failed") || !error.message.startsWith("the public name")) return error;
  return new DepositoError("name-taken", `${error.message}: choose another`, { cause: error });
}
