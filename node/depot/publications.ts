import { DepositoError, hasCode } from "../base/errors.ts";
import { bucketOf, type Folder } from "../catalog/folders/folder.ts";
import { allFolders, readFolder } from "../catalog/folders/lookup.ts";
import { nameBefore } from "../catalog/names.ts";
import type { Publication, PublicationChange, PublicName } from "../catalog/publications.ts";
import type { FileRecord } from "../catalog/types.ts";
import { accessTo, aclEpochAt, hasPublicAcl, type PublicAccess } from "../catalog/visibility.ts";
import { requireWhole } from "./allowed.ts";
import { requireFewFolders } from "./folders/limits.ts";
import type { FolderOptions } from "./folders/options.ts";
import { Grant } from "./grant.ts";
import { list } from "./list.ts";
import { type AskedSetting, orderSetting } from "./order-once.ts";
import { isReleased, withBlocks } from "./released/buckets.ts";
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
      if (change.name === null) await requireNoPublicAcl(options, grant, folder, asked);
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

const namesAtOnce = 1000;

/** The log refuses to unpublish what a folder above shows, but cannot look for ACLs. @throws {DepositoError} `forbidden` */
async function requireNoPublicAcl(
  options: FolderOptions,
  grant: Grant,
  prefix: string,
  { hasLeft = () => false, commands }: AskedSetting,
): Promise<void> {
  const { catalog } = options.replication;
  const { clientId } = grant;
  const bucket = bucketOf(prefix);
  if (prefix === bucket || isReleased(options) || aclEpochAt(catalog, clientId, prefix) === undefined) return;
  if (commands?.former(catalog)?.type === "done") return;
  for (let after: string | undefined, isLast = false; !isLast; isLast = after === undefined) {
    const page = await list(catalog, options.turns, {
      grant,
      prefix,
      delimiter: undefined,
      after,
      limit: namesAtOnce,
      hasLeft,
    });
    const file = page.records.find((each) => hasPublicAcl(catalog, clientId, each.name, each));
    if (file !== undefined)
      throw new DepositoError(
        "forbidden",
        `${file.name} is public by its ACL: make that private, or unpublish ${bucket}`,
      );
    after = page.next;
  }
}

function publicationOf(folder: Folder | undefined): Publication | undefined {
  return folder?.publication && { folder: folder.prefix, ...folder.publication };
}

/** The log refuses a public name that is taken as a failed precondition. */
export function refusalOfName(error: unknown): unknown {
  if (!hasCode(error, "precondition-failed") || !error.message.startsWith("the public name")) return error;
  return new DepositoError("name-taken", `${error.message}: choose another`, { cause: error });
}
