/**
 * Finds the statements of a client's bucket policies that bind a signed request, without reading those of unrelated
 * buckets (`catalog/folders/bucket-policies.ts`). As in MinIO, what is allowed to everyone adds nothing to a key's rights.
 */

import { BoundedCache } from "../../base/bounded-cache.ts";
import type { ClientId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import {
  onClaimsSid,
  type PolicyBuckets,
  readPolicyBuckets,
  readSubject,
  userNamedBy,
} from "../../catalog/folders/bucket-policies.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { readFolderRow } from "../../catalog/folders/read-folders.ts";
import type { CatalogView, ClientRecord } from "../../catalog/model/types.ts";
import { compiledBytes, sharingBinder, type Variables } from "./bind-statement.ts";
import { anonymousStatements, type BucketPolicy, bindingIn } from "./bucket-policy.ts";
import type { Statement } from "./decide.ts";
import { type PolicyStatement, parsePolicy } from "./parse-policy.ts";

export interface CompiledBucketPolicy extends BucketPolicy {
  readonly document: string;
  /** The users whom `about` can give a statement. */
  readonly users: ReadonlySet<string>;
  readonly hasDenials: boolean;
  /** The statements that name the user, except those of `denials`. */
  readonly about: (variables: Variables) => readonly Statement[];
  /** The statements that deny something to everyone. */
  readonly denials: (variables: Variables) => readonly Statement[];
  readonly anonymous: () => readonly Statement[];
  /** What `about` gives this user, as data that can be compared. */
  readonly writtenAbout: (userName: string) => readonly PolicyStatement[];
  /** What `denials` gives, as data that can be compared. */
  readonly writtenDenials: readonly PolicyStatement[];
}

/** By the bucket's folder. */
export type BucketPolicies = ReadonlyMap<string, CompiledBucketPolicy>;

export const noPolicies: BucketPolicies = new Map();
const none: readonly Statement[] = [];
/** By the bucket's folder. An entry counts only for the document that it was made from. */
const compiled = new BoundedCache<string, CompiledBucketPolicy>(() => memoryBudgets().policyCacheBytes);

function compile(folder: string, document: string, key = folder): CompiledBucketPolicy {
  const known = compiled.get(key);
  if (known?.document === document) return known;
  const bucket = folder.slice(0, -1);
  const statements = parsePolicy(JSON.parse(document), "bucket");
  const deniesAll = ({ effect, principals }: PolicyStatement) => effect === "Deny" && principals.includes("*");
  const binderOf = (statement: PolicyStatement) => sharingBinder(statement, bindingIn(bucket));
  const denials = statements.filter(deniesAll).map(binderOf);
  const named = statements
    .filter((each) => !deniesAll(each))
    .map((each) => ({
      users: each.principals.filter((name) => name !== "*").map(userNamedBy),
      bind: binderOf(each),
      written: contentOf(each),
    }));
  let anonymous: readonly Statement[] | undefined;
  // A request asks many questions, with two sets of variables if it is a person's session.
  let recent: readonly { readonly variables: Variables; readonly bound: readonly Statement[] }[] = [];
  const policy: CompiledBucketPolicy = {
    bucket,
    document,
    statements,
    users: new Set(named.flatMap(({ users }) => users)),
    hasDenials: denials.length > 0,
    about: (variables) =>
      named.filter(({ users }) => users.includes(variables.userName ?? "")).map(({ bind }) => bind(variables)),
    denials(variables) {
      const known = recent.find((each) => each.variables === variables);
      if (known !== undefined) return known.bound;
      const bound = denials.map((bind) => bind(variables));
      recent = [{ variables, bound }, ...recent.slice(0, 1)];
      return bound;
    },
    anonymous: () => (anonymous ??= anonymousStatements(policy)),
    writtenAbout: (userName) => named.filter(({ users }) => users.includes(userName)).map(({ written }) => written),
    writtenDenials: statements.filter(deniesAll).map(contentOf),
  };
  return compiled.set(key, policy, compiledBytes(document));
}

/**
 * The statement without its label and principals, for comparisons. Neither changes what it says to a user whom it
 * names.
 */
function contentOf(statement: PolicyStatement): PolicyStatement {
  return { ...statement, label: "", principals: [] };
}

/** The policy of the bucket that contains the name. Undefined if there is none, or if a publication fully expresses it. */
export function readPolicyOver(view: CatalogView, clientId: ClientId, name: string): CompiledBucketPolicy | undefined {
  const folder = bucketOf(name);
  const document = readFolderRow(view, clientId, folder)?.policy;
  return document === undefined ? undefined : compile(folder, document, clientId + folder);
}

/** Takes the unchanged policies from `earlier`, because `compiled` may have dropped them. */
function readPolicies(view: CatalogView, clientId: ClientId, folders: Iterable<string>, earlier = noPolicies) {
  const policies = new Map<string, CompiledBucketPolicy>();
  for (const folder of folders) {
    const document = readFolderRow(view, clientId, folder)?.policy;
    if (document === undefined) continue;
    const known = earlier.get(folder);
    policies.set(folder, known?.document === document ? known : compile(folder, document, clientId + folder));
  }
  return policies;
}

const ofRow = new WeakMap<PolicyBuckets, ClientPolicies>();
/** Mostly the same objects as in `ofRow`, but they outlast a change of the row. */
const lastListed = new BoundedCache<ClientId, BucketPolicies>(() => memoryBudgets().policyCacheBytes);

/** The result is a new object whenever one of the policies has changed. Undefined if there are none. */
export function readClientPolicies(view: CatalogView, client: ClientRecord): ClientPolicies | undefined {
  const buckets = readPolicyBuckets(view, client);
  if (buckets === undefined) return undefined;
  const known = ofRow.get(buckets);
  if (known?.view === view) return known;
  const policies = new ClientPolicies(view, client, buckets);
  ofRow.set(buckets, policies);
  return policies;
}

/** All keys of a client share one. The policy of an unlisted bucket is read when it is needed, so it may be newer. */
export class ClientPolicies {
  readonly view: CatalogView;
  readonly changedBy: number;
  /** Whether a policy denies something to everyone. */
  readonly hasDenials: boolean;
  readonly #client: ClientRecord;
  readonly #hasUnlisted: boolean;
  readonly #listed: BucketPolicies;
  readonly #unlistedDenials: readonly string[];

  constructor(view: CatalogView, client: ClientRecord, { changedBy, listed, unlistedCount }: PolicyBuckets) {
    const { clientId } = client;
    this.view = view;
    this.changedBy = changedBy;
    this.#client = client;
    this.#hasUnlisted = unlistedCount > 0;
    this.#listed = readPolicies(view, clientId, listed, lastListed.get(clientId));
    const sizeBytes = this.#listed.values().reduce((sum, { document }) => sum + compiledBytes(document), 200);
    lastListed.set(clientId, this.#listed, sizeBytes);
    this.#unlistedDenials = this.#hasUnlisted ? [...readSubject(view, clientId, "denials").keys()] : [];
    this.hasDenials = this.#unlistedDenials.length > 0 || this.#listed.values().some((each) => each.hasDenials);
  }

  /** The policies that name the user. `earlier` is an earlier answer, whose work need not be repeated. */
  naming(userName: string, earlier: BucketPolicies | undefined): BucketPolicies {
    const listed = [...this.#listed].filter(([, { users }]) => users.has(userName));
    const folders = this.#hasUnlisted ? readSubject(this.view, this.#client.clientId, `user ${userName}`).keys() : [];
    const all = [...listed, ...readPolicies(this.view, this.#client.clientId, folders, earlier)];
    return all.length === 0 ? noPolicies : new Map(all);
  }

  /** The folders of the buckets whose policy may let everyone write. */
  maybeWritable(): readonly string[] {
    return [...this.#listed.keys(), ...readSubject(this.view, this.#client.clientId, "public writes").keys()];
  }

  /**
   * The denials for everyone that may apply to a name in a bucket, or to a prefix of buckets' names. For such a prefix,
   * an unlisted bucket counts whatever its name is.
   */
  denialsAt(name: string, variables: Variables): readonly Statement[] {
    const folder = bucketOf(name);
    if (folder !== "") return this.policyOf(folder)?.denials(variables) ?? none;
    return [
      ...[...this.#listed].flatMap(([each, policy]) => (each.startsWith(name) ? policy.denials(variables) : none)),
      ...this.#unlistedDenials.flatMap((text) => inSomeBucket(text, variables)),
    ];
  }

  /** The policy of the bucket with this folder, such as `photos/`. */
  policyOf(folder: string): CompiledBucketPolicy | undefined {
    return this.#isLookedUp(folder)
      ? readPolicyOver(this.view, this.#client.clientId, folder)
      : this.#listed.get(folder);
  }

  /** Whether the policy over the name, or one under a prefix of buckets' names, could be newer than this object. */
  isStaleAt(name: string): boolean {
    return this.#isLookedUp(bucketOf(name)) && readPolicyBuckets(this.view, this.#client)?.changedBy !== this.changedBy;
  }

  #isLookedUp(folder: string): boolean {
    return this.#hasUnlisted && !this.#listed.has(folder);
  }
}

/** No client's bucket can have this folder. */
const someBucket = "\0/";

function inSomeBucket(text: string, variables: Variables): readonly Statement[] {
  const policy = compile(someBucket, `{"Statement":${text}}`, text);
  return policy.denials(variables).map((statement) => ({
    ...statement,
    source: "the policy of a bucket",
    bucket: "",
    applies: (question) => statement.applies({ ...question, name: "" }),
    prefixes: () => [""],
    // The original statement tested a person's claims, and this wider form does not say which. So its `meaning`
    // includes all claims: two tokens that differ in any claim must not compare as equal.
    ...(text.startsWith(`{"Sid":"${onClaimsSid}"`) && {
      meaning: () =>
        JSON.stringify([
          text,
          variables.claims?.map(({ name, values }) => [name, values]),
          variables.unknownClaims ?? [],
        ]),
    }),
  }));
}
