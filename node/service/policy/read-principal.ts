/** Builds the principal of a key, a user, a service account or an anonymous caller from the catalog. */

import { BoundedCache } from "../../base/bounded-cache.ts";
import type { ClientId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { matchesPublicReads, mayRead, type PublicAccess } from "../../catalog/folders/public-access.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { allRights, normalizeRights, presetActions, type Rights } from "../../catalog/model/rights.ts";
import type { CatalogView, ClientRecord } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  foldersOf,
  hasChangingRights,
  isFullAccess,
  publicIdOf,
  readAccessKey,
} from "../../catalog/tables/access-keys.ts";
import { administers, attachedPolicies } from "../../catalog/tables/key-rights.ts";
import { builtInRights, readPolicy } from "../../catalog/tables/policies.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { policyActions } from "./actions.ts";
import { compiledBytes, sharingBinder, type Variables } from "./bind-statement.ts";
import {
  type BucketPolicies,
  type ClientPolicies,
  noPolicies,
  readClientPolicies,
  readPolicyOver,
} from "./bucket-statements.ts";
import type { SessionClaimValues } from "./claims.ts";
import type { Statement } from "./decide.ts";
import { closesFolders } from "./folder-policy.ts";
import { withoutMistakes } from "./mistaken-policies.ts";
import { parsePolicy } from "./parse-policy.ts";
import { allOrNone } from "./patterns.ts";
import { allExceptions, policyExceptions, presetExceptions, statementOfRights, withMetrics } from "./presets.ts";
import { type BucketDenials, type PersonParts, Principal, type PrincipalParts } from "./principal.ts";
import { type ProviderRules, withdrawalOf } from "./provider-rules.ts";
import type { StatementSets } from "./statement-sets.ts";

/**
 * A policy, with its name for messages. Its document is evaluated if `isExact` is set, and otherwise its compiled
 * rights.
 */
export interface Source {
  readonly origin: string;
  readonly written: Written;
}

interface Written {
  readonly rights?: Rights | undefined;
  readonly document?: string | undefined;
  readonly isExact?: true | undefined;
}

/** Everything that a key's own rights are made of. Equal ones give the same rights. */
export interface Holding {
  /** The key whose rights these are: a service account's parent, and otherwise the key itself. Undefined for the client. */
  readonly holder: AccessKey | undefined;
  /** Whether the holder acts as an administrator. */
  readonly isOfAdministrator?: boolean;
  /** Undefined if the key has no rights at all. */
  readonly sets: readonly (readonly Source[])[] | undefined;
}

const everything = withMetrics(statementOfRights(allRights, "full access", [...allExceptions]));

export const ofAdministrators = withMetrics(
  statementOfRights(allRights, "the rights of an administrator", [...allExceptions]),
);

/** Acts for a client whatever its bucket policies say. */
export const clientPrincipal: Principal = new Principal({ sets: [[everything]] });

export function readHolding(view: CatalogView, key: AccessKey | undefined): Holding {
  const holder = key?.parent === undefined ? key : readAccessKey(view, key.parent);
  const attached = holder?.isUser ? attachedPolicies(view, holder) : [];
  const isOrphan = key !== undefined && holder === undefined && key.parent !== key.clientId;
  if (attached === undefined || isOrphan || key?.hasPublishedPassword) return { holder, sets: undefined };
  const own = attached.flatMap(({ name, group }): Source | readonly [] => {
    const written = holder && readWritten(view, holder.clientId, name);
    return written === undefined
      ? []
      : { origin: group === undefined ? name : `${name} of the group ${group}`, written };
  });
  const isOfAdministrator = holder !== undefined && administers(view, holder);
  if (key?.parent === undefined || key.rights === undefined) return { holder, isOfAdministrator, sets: [own] };
  return { holder, isOfAdministrator, sets: [own, ...limitsOf(key)] };
}

/** What narrows a service account. A link's rights and its document both do. */
function limitsOf(key: AccessKey): readonly (readonly Source[])[] {
  const { rights, policyDocument: document, isPolicyExact: isExact, link } = key;
  const parts: readonly Written[] =
    link !== undefined && document !== undefined
      ? [{ rights }, { document, isExact: true }]
      : [{ rights, document, isExact }];
  return parts.map((written) => [{ origin: `of the service account ${publicIdOf(key)}`, written }]);
}

/** A stored or built-in policy. Undefined if there is none with this name. */
function readWritten(view: CatalogView, clientId: ClientId, name: string): Written | undefined {
  return readPolicy(view, clientId, name) ?? builtIn.get(name);
}

/** The policies of these names that exist. */
export function readSources(view: CatalogView, clientId: ClientId, names: readonly string[]): readonly Source[] {
  return names.flatMap((origin) => {
    const written = readWritten(view, clientId, origin);
    return written === undefined ? [] : { origin, written };
  });
}

const noSources: readonly Source[] = [];

export function areSameSources(one = noSources, other = noSources): boolean {
  if (one === other) return true;
  const isSame = ({ origin, written }: Source, at: number) =>
    written === other[at]?.written && origin === other[at].origin;
  return one.length === other.length && one.every(isSame);
}

/** For two holdings of one key's row. Further sets are a service account's limits, which are in that row. */
function isSameHolding(one: Holding, other: Holding): boolean {
  return (
    one.holder === other.holder &&
    one.sets?.length === other.sets?.length &&
    one.isOfAdministrator === other.isOfAdministrator &&
    areSameSources(one.sets?.[0], other.sets?.[0])
  );
}

const builtIn: ReadonlyMap<string, Written> = new Map([...builtInRights].map(([name, rights]) => [name, { rights }]));

/** A key's statement sets, and everything that they were made from. */
interface Cached {
  readonly key: AccessKey | undefined;
  readonly holding: Holding;
  readonly role: readonly Source[] | undefined;
  /** The bucket policies that name the key's user. */
  readonly naming: BucketPolicies;
  readonly sets: PrincipalParts["sets"];
  readonly statements: StatementSets;
  /** By the `ClientPolicies` that it asks, or `noPolicies`. Otherwise each idle key would keep outdated ones alive. */
  readonly principal: WeakMap<object, Principal>;
}

const principals = new BoundedCache<string, Cached>(() => memoryBudgets().policyCacheBytes);

/** Returns the same principal until one of the rows that it is made from changes. Rows are decoded once. */
export function readPrincipal(
  view: CatalogView,
  client: ClientRecord,
  key: AccessKey | undefined,
  openid: ProviderRules | undefined,
): Principal {
  const person = key?.isExternal && (key.parent === undefined ? key : readAccessKey(view, key.parent));
  const withdrawal = person && withdrawalOf(view, person, openid);
  if (withdrawal !== undefined) return withdrawnPrincipal(`the configuration (${withdrawal})`);
  const role = person && readChangedRole(view, person, openid?.rolePolicy);
  const buckets = readClientPolicies(view, client);
  if (key === undefined && buckets === undefined) return clientPrincipal;
  const id = key?.keyId ?? client.clientId;
  const cached = principals.get(id);
  // A plain key holds nothing but its own row.
  const isPlain = key === undefined || !hasChangingRights(key);
  const holding = isPlain && cached !== undefined && cached.key === key ? cached.holding : readHolding(view, key);
  const known =
    cached && cached.key === key && isSameHolding(cached.holding, holding) && areSameSources(cached.role, role)
      ? cached
      : undefined;
  const current = known?.principal.get(buckets ?? noPolicies);
  if (current !== undefined) return current;
  const naming = (holding.holder?.isUser && buckets?.naming(publicIdOf(holding.holder), cached?.naming)) || noPolicies;
  const parts = partsOf(holding, { key, clientId: client.clientId, buckets, naming, role });
  // The policy of a bucket that does not name the user changes none of the sets.
  const hasSameSets =
    known?.naming.size === naming.size && [...naming].every(([folder, each]) => each === known.naming.get(folder));
  if (hasSameSets) {
    const principal = new Principal({ ...parts, sets: known.sets }, known.statements);
    // In place, because a full cache would mostly drop the entry instead of replacing it.
    known.principal.set(buckets ?? noPolicies, principal);
    return principal;
  }
  const principal = new Principal(parts);
  const made = { sets: parts.sets, statements: principal.statements };
  const byBuckets = new WeakMap<object, Principal>().set(buckets ?? noPolicies, principal);
  principals.set(id, { key, holding, role, naming, ...made, principal: byBuckets }, parts.sizeBytes);
  return principal;
}

/** The role's policies, unless they are still those with which the person signed in. */
function readChangedRole(view: CatalogView, person: AccessKey, names: readonly string[] | undefined) {
  if (names === undefined || new Set(names).symmetricDifference(new Set(person.policies)).size === 0) return undefined;
  return readSources(view, person.clientId, names);
}

/** Denies everything. `source` says what does. */
export function withdrawnPrincipal(source: string): Principal {
  const denial: Statement = {
    effect: "Deny",
    source,
    concerns: () => true,
    applies: () => "all",
    prefixes: () => [""],
  };
  return new Principal({ sets: [[denial]], canChange: true, hasDocuments: true });
}

function partsOf(
  { holder, isOfAdministrator = false, sets }: Holding,
  {
    key,
    clientId,
    buckets,
    naming,
    role,
  }: Pick<Cached, "key" | "naming" | "role"> & {
    readonly clientId: ClientId;
    readonly buckets: ClientPolicies | undefined;
  },
): PrincipalParts {
  const userName = holder === undefined ? clientId : publicIdOf(holder);
  const variables = { userName, claims: holder?.person?.claims };
  const canChange = key?.isUser === true || key?.parent !== undefined;
  if (sets === undefined) return { sets: [[]], userName, canChange, sizeBytes: principalBytes };
  const [attached = [], ...narrowing] = sets.map((set) => set.flatMap((source) => statementsOf(source, variables)));
  const policies = [...naming.values()];
  const ofBuckets = policies.flatMap((policy) => policy.about(variables));
  const sources = [...sets.flat(), ...(role ?? [])];
  const hasExact = sources.some(({ written }) => written.isExact && written.document !== undefined);
  const isAdministrator = isOfAdministrator && key === holder;
  const isOwner = key === undefined || isFullAccess(key) || isAdministrator;
  const ofHolder = isOfAdministrator ? ofAdministrators : ownStatement(holder);
  const own = [ofHolder, ...attached, ...(isOwner ? ofBuckets.map(exceptPolicyActions) : ofBuckets)];
  if (role !== undefined)
    narrowing.unshift([ofHolder, ...role.flatMap((source) => statementsOf(source, variables)), ...ofBuckets]);
  const denialsFor = buckets?.hasDenials
    ? (claims?: SessionClaimValues): BucketDenials => {
        const values = claims === undefined ? variables : { userName, ...claims };
        return (name) => buckets.denialsAt(name, values);
      }
    : undefined;
  const denials = denialsFor?.();
  const person: PersonParts | undefined = variables.claims && {
    claims: variables.claims,
    newest: [...attached, ...ofBuckets],
    ofBuckets: (claims) => policies.flatMap((policy) => policy.about({ userName, ...claims })),
    denialsFor,
  };
  const documents = [...sources.map(({ written }) => written.document ?? ""), ...policies.map((each) => each.document)];
  const ownData = [holder?.rights, isOwner, isOfAdministrator, sets, variables, role];
  return {
    sets: [own, ...narrowing],
    bucketDenials: denials && [
      isOwner && role === undefined ? (name) => denials(name).map(exceptPolicyActions) : denials,
    ],
    isStaleAt: buckets?.hasDenials ? (name) => buckets.isStaleAt(name) : undefined,
    userName,
    person,
    canChange,
    isAdministrator,
    limit: canChange || key === undefined ? undefined : limits[key.can],
    hasDocuments: hasExact || ofBuckets.length > 0 || denials !== undefined || role !== undefined,
    madeOf: (folder) => [ownData, folder === "" ? buckets?.changedBy : dataOfBucket(folder, userName, naming, buckets)],
    sizeBytes: documents.reduce((sum, document) => sum + ownBytes(document), principalBytes),
  };
}

/** The statements of one bucket's policy that a principal asks. Without `hasDenials` it looks none up, however new. */
function dataOfBucket(folder: string, userName: string, naming: BucketPolicies, buckets: ClientPolicies | undefined) {
  const denials = buckets?.hasDenials ? buckets.policyOf(folder)?.writtenDenials : undefined;
  return [naming.get(folder)?.writtenAbout(userName) ?? [], denials ?? []];
}

const principalBytes = 3000;

/** Statements without variables are shared, and only their prefixes are the principal's own. */
function ownBytes(document: string): number {
  return document.includes("${") ? compiledBytes(document) : 2 * document.length;
}

const limits = { read: "only read", add: "only add new files", write: "only read, write and delete" } as const;

function ownStatement(holder: AccessKey | undefined): Statement {
  if (holder === undefined || isFullAccess(holder)) return everything;
  if (holder.isUser) return statementOfRights(holder.rights ?? [], `the rights of the user ${publicIdOf(holder)}`);
  const rights = foldersOf(holder).map((prefix) => ({ prefix, actions: presetActions[holder.can] }));
  return statementOfRights(rights, `the key's preset ${holder.can}`, presetExceptions[holder.can]);
}

function exceptPolicyActions(statement: Statement): Statement {
  return {
    ...statement,
    concerns: (action, right) => !policyActions.some((each) => each === action) && statement.concerns(action, right),
  };
}

type Binder = (variables: Variables) => Statement;

/** By a policy's name and document, so an entry is never outdated. */
const compiled = new BoundedCache<string, readonly Binder[]>(() => memoryBudgets().policyCacheBytes);

export function statementsOf({ origin: name, written }: Source, variables: Variables): readonly Statement[] {
  const origin = `the policy ${name}`;
  if (written === builtIn.get("consoleAdmin"))
    return [withMetrics(statementOfRights(allRights, origin, policyExceptions))];
  if (written === builtIn.get("readwrite")) return [statementOfRights(written.rights ?? [], origin, policyExceptions)];
  if (written.document === undefined) return [statementOfRights(written.rights ?? [], origin)];
  if (written.isExact !== true) return [statementOfRights(written.rights ?? [], `the translated rights of ${origin}`)];
  const { document } = written;
  const key = `${name.length} ${name}${document}`;
  const compile = () => {
    const place = { origin, hidesNames: closesFolders(document) };
    return parsePolicy(JSON.parse(document), "user").map((each) => sharingBinder(each, place));
  };
  return (compiled.get(key) ?? compiled.set(key, compile(), compiledBytes(document))).map((bind) => bind(variables));
}

/**
 * Builds an anonymous caller's principal from the folder's publication and the bucket policy's `Deny` statements. With
 * `followsPolicy`, the publication's `reads` and `lists` are only an upper bound, and the policy's `Allow` statements
 * decide.
 */
export function readAnonymous(view: CatalogView, client: ClientRecord, stored: PublicAccess): Principal {
  const { clientId } = client;
  const access = withoutMistakes(view, clientId, stored);
  const { folder, followsPolicy } = access;
  const policy = readPolicyOver(view, clientId, folder);
  const ofBucket = policy?.anonymous() ?? [];
  const published = followsPolicy ? { ...access, reads: [], lists: followsPolicy.lists } : access;
  const source = `the publication of ${folder}`;
  const lists = statementOfRights(
    normalizeRights(published.lists.map((prefix) => ({ prefix: folder + prefix, actions: ["list"] }))),
    source,
  );
  const reads: Statement = {
    effect: "Allow",
    source,
    concerns: (action) => action === "s3:GetObject" || action === undefined,
    applies({ name, isPrefix }) {
      if (!name.startsWith(folder)) return "none";
      if (isPrefix) return "some";
      const file = access.aclEpoch === undefined ? undefined : readFile(view, clientId, name as FileName);
      return allOrNone(
        file === undefined ? matchesPublicReads(published, name.slice(folder.length)) : mayRead(published, file),
      );
    },
    prefixes: () => [folder],
  };
  const listing: Statement = { ...lists, concerns: (action) => action === "s3:ListBucket" || action === undefined };
  const statements = [reads, listing, ...ofBucket.filter(({ effect }) => followsPolicy || effect === "Deny")];
  return new Principal({
    sets: [statements],
    limit: "only read",
    hasDocuments: policy !== undefined,
    madeOf: () => [access, policy?.document],
  });
}
