/** Service operations on a client's policies: IAM documents that are attached to users. */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { refusePolicyRemoval } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { bucketOf, type Folder } from "../../catalog/folders/folder.ts";
import { allRights, type Rights } from "../../catalog/model/rights.ts";
import type { CatalogView, WallMs } from "../../catalog/model/types.ts";
import { readRootKey } from "../../catalog/tables/access-keys.ts";
import { builtInRights, isPolicyName, policyNameRule, readPolicy } from "../../catalog/tables/policies.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { bindStatement } from "../policy/bind-statement.ts";
import { closesFolders, foldersOfDocument } from "../policy/folder-policy.ts";
import { anyVariable, type PolicyStatement, parsePolicy } from "../policy/parse-policy.ts";
import { Principal } from "../policy/principal.ts";
import { isSameDocument } from "../policy/same-document.ts";
import { requireHarmless, storedPolicy, withoutPrincipals } from "../policy/stored-policy.ts";
import { summaryOfPolicy } from "../policy/summary.ts";
import { type FolderPage, type FoldersQuery, listFolders } from "../read/folder-list.ts";
import { type Page, type PageRequest, pageOf, searchFor } from "../read/pages.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeSetting, type SettingContext } from "../request/propose-once.ts";
import { accessLimits, hasReached } from "./limits.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";

export interface Policy {
  readonly name: string;
  /** The IAM document, as it was given, but without `Principal`. */
  readonly document: string;
  readonly rights: Rights;
  /**
   * Set if `rights` decide access in place of the document, and may allow more than the document says. That holds for a
   * policy stored before level 6, and for a built-in policy that does not allow everything.
   */
  readonly isTranslated: boolean;
  readonly isBuiltIn: boolean;
  readonly updatedAt?: WallMs | undefined;
}

/** The names of those to whom a policy is attached directly, sorted. */
export interface PolicyHolders {
  /** Includes people from an identity provider. */
  readonly users: readonly string[];
  readonly groups: readonly string[];
}

/**
 * All operations except `exists`, `summarize` and `checkTemporaryKey` need a key with full access.
 * @throws {DepositoError} `forbidden`
 */
export type PolicyOperations = ReturnType<typeof policyOperations>;

const builtInActions: Readonly<Record<string, readonly string[]>> = {
  consoleAdmin: ["s3:*"],
  readonly: ["s3:GetBucketLocation", "s3:GetObject"],
  readwrite: ["s3:*"],
  writeonly: ["s3:PutObject"],
};

export function policyOperations(options: ServiceOptions & ListingOptions) {
  const { replication, clock, ticks, openid } = options;
  const { catalog } = replication;
  /** Returns the fields of the command, or undefined if the policy stays as it is. */
  const checkSet = async (grant: Grant, name: string, document: string) => {
    requireFullAccess(grant, "manage policies");
    const { clientId } = grant;
    const existing = findPolicy(catalog, clientId, name);
    // Set-up jobs send the same document at every deployment. Storing it again would make a translated policy exact,
    // and could take away rights that running programs rely on.
    if (existing?.isTranslated && !existing.isBuiltIn && isSameDocument(existing.document, document)) return undefined;
    const fields = {
      clientId,
      policy: checkPolicyName(name),
      ...storedPolicy(document),
      at: clock.wallMs(),
    };
    if (existing === undefined && hasReached(catalog, clientId, "policies"))
      throw new DepositoError(
        "limit-reached",
        `the client has ${accessLimits.policies} policies, the limit: remove some first`,
      );
    return fields;
  };
  /** Returns whether the policy exists. */
  const checkRemove = (grant: Grant, name: string): boolean => {
    requireFullAccess(grant, "manage policies");
    const { clientId } = grant;
    if (findPolicy(catalog, clientId, name) === undefined) return false;
    if (openid?.rolePolicy?.includes(name) && !builtInRights.has(name) && clientId === readRootKey(catalog)?.clientId)
      throw new DepositoError(
        "precondition-failed",
        `ROLE_POLICY gives the policy ${name} to everybody from the identity provider: take it out of that setting first`,
      );
    return true;
  };
  return {
    /** The built-in policies, and then the client's own by name. */
    page: (
      grant: Grant,
      request: PageRequest,
      { maxHolders }: { readonly maxHolders?: number | undefined } = {},
    ): Page<Policy & PolicyHolders> =>
      pageOf(listPolicies(options, grant, request, maxHolders), {
        limit: request.limit,
        positionOf: ({ name }) => positionOf(name),
        bytesOf: ({ document, users, groups }) => document.length + users.join().length + groups.join().length,
      }),
    async holders(grant: Grant, name: string): Promise<PolicyHolders> {
      requireFullAccess(grant, "manage policies");
      return await holdersOf(new AccessLists(options, grant.clientId), name, undefined);
    },
    /** Like `holders`, but `users` includes the members of the groups. */
    async reach(grant: Grant, name: string): Promise<PolicyHolders> {
      requireFullAccess(grant, "manage policies");
      const lists = new AccessLists(options, grant.clientId);
      const { users, groups } = await holdersOf(lists, name, undefined);
      const all = new Set(users);
      for (const group of groups) for await (const member of lists.names(`members,${group}`)) all.add(member);
      return { users: [...all].sort(), groups };
    },
    async get(grant: Grant, name: string): Promise<Policy | undefined> {
      requireFullAccess(grant, "manage policies");
      return findPolicy(catalog, grant.clientId, name);
    },
    /** Creates or replaces a policy, also a built-in one. @throws {DepositoError} `invalid-body`, `limit-reached` */
    async set(
      grant: Grant,
      { name, document }: Pick<Policy, "name" | "document">,
      { context = {} }: { readonly context?: SettingContext } = {},
    ): Promise<void> {
      const fields = await checkSet(grant, name, document);
      if (fields !== undefined) await proposeSetting(replication, { type: "set-policy", ...fields }, context, grant);
    },
    /**
     * Succeeds if there is no such policy.
     * @throws {DepositoError} `precondition-failed`: the policy is attached to a user or a group, or `ROLE_POLICY`
     * names it
     */
    async remove(grant: Grant, name: string, context: SettingContext = {}): Promise<void> {
      const { clientId } = grant;
      if (checkRemove(grant, name))
        await proposeSetting(replication, { type: "remove-policy", clientId, policy: name }, context, grant);
    },
    /** Throws what `set` would throw, or without a document what `remove` would. Changes nothing. */
    async check(grant: Grant, name: string, document: string | undefined): Promise<void> {
      if (document !== undefined) await checkSet(grant, name, document);
      else if (checkRemove(grant, name)) {
        const refusal = refusePolicyRemoval(catalog, readLevel(catalog), grant.clientId, name);
        if (refusal?.type === "refused") throw refusalError(refusal);
      }
    },
    /** What the policy gives, and what it denies even if another policy gives it. */
    async summarize({ document, rights, isTranslated }: Policy) {
      if (isTranslated) return { rights };
      await ticks.acquire();
      const hidesNames = closesFolders(document);
      const sets = [parsePolicy(JSON.parse(document), "user").map((each) => bindForAnybody(each, hidesNames))];
      return { ...summaryOfPolicy(new Principal({ sets, hasDocuments: true })), folders: foldersOfDocument(document) };
    },
    /** One page of what `entryOf` returns for the buckets' own rows. It returns undefined to omit a bucket. */
    async bucketPage<Entry>(
      grant: Grant,
      query: FoldersQuery,
      entryOf: (row: Folder) => Entry | undefined,
    ): Promise<FolderPage<Entry>> {
      requireFullAccess(grant, "manage policies");
      return await listFolders(catalog, grant, query, (row) =>
        row.prefix === bucketOf(row.prefix) ? entryOf(row) : undefined,
      );
    },
    exists: ({ clientId }: Grant, name: string): boolean => findPolicy(catalog, clientId, name) !== undefined,
    /**
     * Checks that the grant may narrow a temporary key by the JSON `document`.
     * Returns the document for the key's token.
     * @throws {DepositoError} `invalid-body`
     */
    checkTemporaryKey(grant: Grant, document: string | undefined): string | undefined {
      if (document === undefined) return undefined;
      if (!grant.hasFullAccess) requireHarmless(document);
      parsePolicy(JSON.parse(document), "user");
      return withoutPrincipals(document);
    },
  };
}

/** The built-in policies come first, and no name begins with a space. */
function positionOf(name: string): string {
  return builtInRights.has(name) ? ` ${name}` : name;
}

async function* listPolicies(
  options: ListingOptions,
  grant: Grant,
  { after = "", search }: PageRequest,
  maxHolders: number | undefined,
): AsyncGenerator<Policy & PolicyHolders, void> {
  requireFullAccess(grant, "manage policies");
  const isFound = searchFor(search);
  const lists = new AccessLists(options, grant.clientId);
  async function* names(): AsyncGenerator<string, void> {
    const isAtStart = after === "" || after.startsWith(" ");
    if (isAtStart) yield* builtInRights.keys().filter((name) => positionOf(name) > after);
    for await (const name of lists.names("policies", isAtStart ? "" : after)) if (!builtInRights.has(name)) yield name;
  }
  for await (const name of names()) {
    if (!isFound(name)) continue;
    await options.ticks.acquire();
    const policy = findPolicy(options.replication.catalog, grant.clientId, name);
    if (policy !== undefined) yield { ...policy, ...(await holdersOf(lists, name, maxHolders)) };
  }
}

async function holdersOf(lists: AccessLists, name: string, limit: number | undefined): Promise<PolicyHolders> {
  const [users, groups] = await Promise.all([
    lists.firstNames(`holders,${name}`, limit),
    lists.firstNames(`attached,${name}`, limit),
  ]);
  return { users, groups };
}

/** Turns each variable into a text that names it, so that a summary shows `home/{aws:username}/`. */
function bindForAnybody(statement: PolicyStatement, hidesNames: boolean) {
  const named = (texts: readonly string[]) => texts.map((text) => text.replaceAll(anyVariable, (all) => all.slice(1)));
  const conditions = statement.conditions.map((each) => ({ ...each, values: named(each.values) }));
  return bindStatement(
    { ...statement, resources: named(statement.resources), conditions },
    { origin: "", userName: undefined, hidesNames },
  );
}

function findPolicy(view: CatalogView, clientId: ClientId, name: string): Policy | undefined {
  const stored = isPolicyName(name) ? readPolicy(view, clientId, name) : undefined;
  const rights = builtInRights.get(name);
  if (stored === undefined && rights !== undefined) {
    const actions = builtInActions[name] as readonly string[];
    return { name, document: documentAllowing(actions), rights, isTranslated: rights !== allRights, isBuiltIn: true };
  }
  if (stored === undefined) return undefined;
  const { document, updatedAt, isExact } = stored;
  return { name, document, rights: stored.rights, updatedAt, isTranslated: isExact !== true, isBuiltIn: false };
}

/** A policy that allows the actions in all buckets. */
export function documentAllowing(actions: readonly string[]): string {
  const statement = { Effect: "Allow", Action: actions, Resource: ["arn:aws:s3:::*"] };
  return JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
}

/** @throws {DepositoError} `invalid-body` */
export function checkPolicyName(name: string): string {
  if (!isPolicyName(name)) throw new DepositoError("invalid-body", `a policy's name ${policyNameRule}`);
  return name;
}
