/**
 * Service operations on links to folders (decision 76). A link is a service account of its maker, so it has the maker's
 * current rights, narrowed by `link-ceiling.ts`. A link ends when its maker or its folder is removed.
 * `api/http/guests.ts` has the routes that a link may use.
 */

import { DepositoError } from "../../base/errors.ts";
import { newClientId, parseClientId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { positionOfKey } from "../../catalog/access/access-index.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { isConfigured, readFolderRow } from "../../catalog/folders/read-folders.ts";
import { linkIdOf } from "../../catalog/model/key-names.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  isLink,
  type LinkKey,
  publicIdOf,
  readAccessKey,
  readKeyByPublicId,
} from "../../catalog/tables/access-keys.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import type { ServiceOptions } from "../options.ts";
import { type Page, type PageRequest, pageOf, searchFor } from "../read/pages.ts";
import { type Consent, requireConsent } from "../request/consent.ts";
import { type Grant, hashSecret } from "../request/grant.ts";
import { checkNewBucket } from "../request/implied-actions.ts";
import { lackOf } from "../request/missing-right.ts";
import { forbidden } from "../request/permissions.ts";
import { proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { addKey, managesKeys, ownParentId, removeWithAccounts, usesRightsOnly } from "./access-keys.ts";
import { newSecret, type RegisterClientContext } from "./authentication.ts";
import { ceilingOf } from "./links/link-ceiling.ts";
import { consequencesOfLink } from "./links/link-exposure.ts";
import { endLinks, linksUnder } from "./links/link-reach.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";
import type { KeySecretOptions } from "./new-key.ts";
import { parentNameOf } from "./service-accounts.ts";

type LinkKind = LinkKey["link"]["kind"];

export interface NewLink {
  readonly kind: LinkKind;
  /** Ends in `/`. */
  readonly folder: string;
  readonly expiresInSeconds: number;
  /** Needed for the kind `upload`. */
  readonly limitBytes?: number | undefined;
}

export interface ListedLink extends LinkKey {
  readonly maker: string;
}

interface LinkSelection extends PageRequest {
  /** Only the links whose folders start with this. */
  readonly folder?: string | undefined;
}

type CreateContext = RegisterClientContext & { readonly consent?: Consent };
type Options = ServiceOptions & KeySecretOptions & ListingOptions;

const actionsOf: Readonly<Record<LinkKind, readonly Action[]>> = { view: ["list", "get"], upload: ["add"] };
/** 22 characters of base64url have more than 128 bits. The console finds the end of a secret by its length. */
const secretLength = 22;

/** A user manages its own links, and a key with full access manages all of the client's. */
export type FolderLinkOperations = ReturnType<typeof folderLinkOperations>;

export function folderLinkOperations(options: Options) {
  const { catalog } = options.replication;
  return {
    /**
     * The secret is returned only to the caller. Pass `credentials` derived from the request to make retries create the
     * same link.
     * @throws {DepositoError} `forbidden`, `invalid-body`, `invalid-header`, `limit-reached`, `bucket-not-found`,
     * `consent-required`
     */
    create: (grant: Grant, wanted: NewLink, context: CreateContext = {}) => createLink(options, grant, wanted, context),
    /** The links that have not expired, oldest first. @throws {DepositoError} `forbidden` */
    page(grant: Grant, selection: LinkSelection): Page<ListedLink> {
      requireManagesLinks(grant);
      const { limit } = selection;
      return pageOf(listLinks(options, grant, selection), { limit, positionOf: positionOfKey, bytesOf: () => 0 });
    },
    /** @throws {DepositoError} `forbidden`; `key-not-found`, also for the link of another user */
    async end(grant: Grant, id: string, context: SettingContext = {}): Promise<void> {
      requireManagesLinks(grant);
      if (context.idempotency?.storedResponse(catalog)?.type === "done") return;
      const key = readKeyByPublicId(catalog, id);
      const isManaged = key?.clientId === grant.clientId && (grant.hasFullAccess || key.parent === grant.keyId);
      if (!isManaged || !isLink(key)) throw new DepositoError("key-not-found", `you manage no link ${id}`);
      await removeWithAccounts(options, grant, key, context);
    },
    /**
     * Ends the links of all makers under a deleted folder. A link stays if its own folder still has a file, or if the
     * caller may not delete there.
     * @throws {DepositoError} `forbidden`
     */
    async endWithFolder(grant: Grant, folder: string): Promise<void> {
      const reach = (prefix: string) => grant.access.reach("delete", prefix, { isPrefix: true });
      if (reach(folder) === "none") throw lackOf(grant, "delete", folder, { isPrefix: true });
      for (const key of await linksUnder(options, grant.clientId, folder))
        if (reach(key.link.folder) === "all" && !(await hasFiles(options, grant, key.link.folder)))
          await endLinks(options, grant, [key]);
    },
    /** Ends all links that the caller has made. */
    async endOwn(grant: Grant): Promise<void> {
      if (!managesKeys(grant)) return;
      for await (const key of new AccessLists(options, grant.clientId).keys(`accounts,${ownParentId(catalog, grant)}`))
        if (isLink(key)) await removeWithAccounts(options, grant, key, {});
    },
  };
}

async function createLink(
  options: Options,
  grant: Grant,
  { kind, folder, expiresInSeconds, limitBytes }: NewLink,
  { credentials, isAborted, consent }: CreateContext,
): Promise<{ readonly link: ListedLink; readonly secret: string }> {
  const { replication, clock, random } = options;
  const { catalog } = replication;
  requireManagesLinks(grant);
  if (kind === "view" && limitBytes !== undefined)
    throw new DepositoError("invalid-body", "only a link that receives files has a limit in bytes: leave it out");
  invariant(kind === "view" || limitBytes !== undefined, () => "a link that receives files has no limit");
  const actions = actionsOf[kind];
  const missing = actions.find((action) => grant.access.reach(action, folder, { isPrefix: true }) === "none");
  if (missing !== undefined) throw lackOf(grant, missing, folder, { isPrefix: true });
  const keyId = parseClientId(credentials?.clientId ?? "") ?? newClientId(random);
  // A secret must not end in `-` or `_`, because mail programs would leave that character out of the URL.
  const secret = (credentials?.secret ?? newSecret(random)).slice(0, secretLength).replace(/[-_]$/, "A");
  const link = { kind, folder, limitBytes };
  const fields = {
    ...usesRightsOnly,
    id: linkIdOf(hashSecret(keyId)),
    label: undefined,
    // A retry keeps the expiry that its first attempt got.
    endsAt: readAccessKey(catalog, keyId)?.endsAt ?? clock.wallMs() + 1000 * expiresInSeconds,
    parent: ownParentId(catalog, grant),
    ...ceilingOf(catalog, grant, folder, actions),
    link,
  };
  if (readAccessKey(catalog, keyId) === undefined) {
    const bucket = bucketOf(folder);
    // A link that receives files may name a new bucket, if its maker may create one. A link that shows files may not.
    if (kind === "upload") await checkNewBucket(options, grant, folder);
    else if (!isConfigured(catalog, grant.clientId, bucket) && !(await hasFiles(options, grant, bucket)))
      throw new DepositoError("bucket-not-found", `there is no bucket named ${bucket.slice(0, -1)}: create it first`);
    requireConsent(consent, await consequencesOfLink(options, grant, link));
  }
  const { key } = await addKey(options, grant, fields, { credentials: { clientId: keyId, secret }, isAborted });
  await keepBucket(options, grant, bucketOf(folder));
  return { link: { ...key, link, endsAt: fields.endsAt, maker: makerOf(catalog, key) }, secret };
}

/**
 * Gives a link's bucket a row in the catalog. A bucket without a row would vanish with its last file, and nothing would
 * then end the link. The command also cancels a deletion of the bucket that has already looked for links.
 */
async function keepBucket({ replication, clock }: Options, grant: Grant, bucket: string): Promise<void> {
  const { catalog } = replication;
  const { clientId } = grant;
  if (isConfigured(catalog, clientId, bucket) && readFolderRow(catalog, clientId, bucket)?.unchangedSince === undefined)
    return;
  await proposeSetting(replication, { type: "create-bucket", clientId, folder: bucket, at: clock.wallMs() }, {}, grant);
}

async function hasFiles({ replication }: Options, { clientId }: Grant, prefix: string): Promise<boolean> {
  return (await replication.catalog.range({ ...fileRange(clientId, prefix, undefined), limit: 1 })).length > 0;
}

async function* listLinks(
  options: Options,
  grant: Grant,
  { after, search, folder = "" }: LinkSelection,
): AsyncGenerator<ListedLink, void> {
  const isFound = searchFor(search);
  const list = grant.hasFullAccess ? "links" : (`accounts,${grant.keyId}` as const);
  for await (const key of new AccessLists(options, grant.clientId).keys(list, after)) {
    if (!isLink(key) || key.endsAt <= options.clock.wallMs() || !key.link.folder.startsWith(folder)) continue;
    const maker = makerOf(options.replication.catalog, key);
    if (isFound(publicIdOf(key), key.link.folder, maker)) yield { ...key, maker };
  }
}

function makerOf(catalog: CatalogView, key: AccessKey): string {
  const person = key.parent && readAccessKey(catalog, key.parent)?.person;
  return person?.displayName ?? parentNameOf(catalog, key) ?? "";
}

/** A link would outlast the removal or expiry of a restricted key that made it. */
function requireManagesLinks(grant: Grant): void {
  if (!managesKeys(grant))
    throw forbidden("not manage links to folders: sign in as a user or with full access, or share single files");
}
