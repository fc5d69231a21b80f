/**
 * A `Grant` is the result of authentication: it states which client a request acts for, and which names and rights it
 * has. The service's file operations require one. This file also checks credentials against the catalog.
 */

import { hash, timingSafeEqual } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { type ClientId, parseClientId, type Sha256 } from "../../base/ids.ts";
import { actorFor } from "../../catalog/apply/decide-access-keys.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { mayList, mayRead, type PublicAccess, publicAccess } from "../../catalog/folders/public-access.ts";
import { type FileName, isHidden, type PublicName } from "../../catalog/model/names.ts";
import {
  type Action,
  allows,
  allRights,
  enclosingPrefix,
  normalizeRights,
  type Permission,
  prefixesOf,
  presetActions,
  type Right,
  type Rights,
} from "../../catalog/model/rights.ts";
import { type SecretFingerprint, secretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import type { Actor, CatalogView, ClientRecord, FileRecord } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  hasChangingRights,
  isFullAccess,
  type KeyId,
  publicIdOf,
  readAccessKey,
  readKeyByPublicId,
} from "../../catalog/tables/access-keys.ts";
import { readRights } from "../../catalog/tables/key-rights.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { ChangeListener } from "./audit-changes.ts";

/** An unknown client's secret is compared with this hash, so that the response time does not reveal the difference. */
const dummySecretHash = hashSecret("");
/**
 * Caches the hash that each credentials object matched, to avoid hashing the secret again while that hash is current.
 */
const matched = new WeakMap<Credentials, Sha256>();
const tagLength = 10;

/** A secret that gives access to a client's files: the client's own, or that of an additional access key. */
export interface SecretRow extends Pick<ClientRecord, "secretHash" | "sealedSecret"> {
  readonly client: ClientRecord;
  /** Undefined for the client's own secret, which has all rights. */
  readonly key: AccessKey | undefined;
  readonly rights: Rights;
}

/** Looks up the id in credentials. Undefined if it is unknown, the key has expired, or the client or user is disabled. */
export function readSecretRow(catalog: CatalogView, text: string, nowMs: number): SecretRow | undefined {
  const key = readKeyByPublicId(catalog, text);
  const clientId = key?.clientId ?? parseClientId(text);
  const client = clientId && readClient(catalog, clientId);
  const isExpired = key?.endsAt !== undefined && key.endsAt <= nowMs;
  if (client === undefined || client.isDisabled === true || isExpired) return undefined;
  const rights = key === undefined ? allRights : readRights(catalog, key);
  const { secretHash, sealedSecret } = key ?? client;
  return rights && { client, key, rights, secretHash, sealedSecret };
}

/** What a request may do. Only authentication creates a grant. */
export class Grant {
  /** The client's record at the time of authentication. */
  readonly client: ClientRecord;
  readonly key: AccessKey | undefined;
  /** The effective rights at the time of authentication. */
  readonly rights: Rights;
  /** The fingerprint of the secret that was used. Undefined if a node of an older release authenticated the request. */
  readonly provenBy: SecretFingerprint | undefined;
  /** Set for a reader without credentials. */
  readonly anonymous: PublicAccess | undefined;
  /** Called for each change made with this grant. A grant belongs to a single request. */
  onChange: ChangeListener | undefined;
  #isSession = false;

  private constructor(
    { client, key, rights }: Pick<SecretRow, "client" | "key" | "rights">,
    provenBy: SecretFingerprint | undefined,
    anonymous?: PublicAccess,
  ) {
    this.client = client;
    this.key = key;
    this.rights = rights;
    this.provenBy = provenBy;
    this.anonymous = anonymous;
  }

  get clientId(): ClientId {
    return this.client.clientId;
  }

  /** The access key's generated id, or else the client's. */
  get keyId(): KeyId {
    return this.key?.keyId ?? this.clientId;
  }

  /**
   * Whose share of a node's slots, queues and memory the request takes. Anonymous readers and users have shares of
   * their own, so that they cannot shut out the owner.
   */
  get share(): string {
    if (this.anonymous !== undefined) return `everyone ${this.anonymous.name}`;
    return this.preset === undefined ? `users of ${this.clientId}` : this.clientId;
  }

  /** The id in the credentials. */
  get publicId(): string {
    return this.key === undefined ? this.clientId : publicIdOf(this.key);
  }

  /** Checks credentials against the row of their id, whose secret is a generated one. Undefined if they are invalid. */
  static of(row: SecretRow | undefined, credentials: Credentials): Grant | undefined {
    if (row === undefined || matched.get(credentials) !== row.secretHash) {
      const [given, right] = [hashSecret(credentials.secret), row?.secretHash ?? dummySecretHash];
      const matches = timingSafeEqual(Buffer.from(given, "hex"), Buffer.from(right, "hex"));
      if (row === undefined || !matches) return undefined;
      matched.set(credentials, row.secretHash);
    }
    return Grant.ofVerified(row);
  }

  /** The grant for a row whose secret the caller checks in another way: by its slow hash, or by a signature. */
  static ofVerified(row: SecretRow): Grant {
    return new Grant(row, secretFingerprint(row.secretHash));
  }

  /** The grant for a verified session token that carries `fingerprint`. Undefined if the session has been ended. */
  static ofSession(row: SecretRow, fingerprint: string): Grant | undefined {
    const grant = Grant.ofVerified(row);
    grant.#isSession = true;
    return grant.sessionFingerprint === fingerprint ? grant : undefined;
  }

  /** What a session token carries. It changes with the secret, and whenever the key's sessions are ended. */
  get sessionFingerprint(): string {
    return sessionFingerprintOf(this.key ?? this.client);
  }

  /** The grant for a request that another node has authenticated with `keyId`. The log checks `provenBy`. */
  static forwarded(catalog: CatalogView, keyId: KeyId, provenBy: SecretFingerprint | undefined): Grant | undefined {
    const key = readAccessKey(catalog, keyId);
    const client = readClient(catalog, key?.clientId ?? keyId);
    const rights = key === undefined ? allRights : readRights(catalog, key);
    return client && rights && new Grant({ client, key, rights }, provenBy);
  }

  /** The grant for anonymous access under a public name. Undefined if no folder has that name. */
  static ofAnonymous(catalog: CatalogView, name: PublicName): Grant | undefined {
    const found = publicAccess(catalog, name);
    if (found === undefined) return undefined;
    const rights = [{ prefix: found.access.folder, actions: presetActions.read }];
    return new Grant({ client: found.client, key: undefined, rights }, undefined, found.access);
  }

  /**
   * A grant with the client's full rights. Use it to read settings that apply to a request, never to perform the
   * request.
   */
  ofClient(): Grant {
    if (this.key === undefined && this.anonymous === undefined) return this;
    const grant = new Grant({ client: this.client, key: undefined, rights: allRights }, this.provenBy);
    grant.onChange = this.onChange;
    return grant;
  }

  /** Whether authenticating again would still yield this grant. */
  isValid(catalog: CatalogView, nowMs: number): boolean {
    if (this.anonymous !== undefined)
      return isDeepStrictEqual(publicAccess(catalog, this.anonymous.name)?.access, this.anonymous);
    const row = readSecretRow(catalog, this.publicId, nowMs);
    if (row?.secretHash !== (this.key ?? this.client).secretHash) return false;
    if (this.#isSession && sessionFingerprintOf(row.key ?? row.client) !== this.sessionFingerprint) return false;
    return row.rights === this.rights || isDeepStrictEqual(row.rights, this.rights);
  }

  /** Whether the grant has all the rights of the client. */
  get hasFullAccess(): boolean {
    return this.anonymous === undefined && (this.key === undefined || isFullAccess(this.key));
  }

  /**
   * Whether the key may do this to a name, or to everything under a prefix. Every authorization comes down to this.
   * Hidden files hold unfinished uploads, so a key that may upload may read and change its own.
   */
  may(action: Action, name: string): boolean {
    if (!isHidden(name)) return allows(this.rights, action, name);
    if (action === "bucket" || action === "configure") return false;
    return this.mayAnywhere("add") && (this.tag === "" || name.includes(`/${this.tag}`));
  }

  mayAnywhere(action: Action): boolean {
    return prefixesOf(this.rights, action).length > 0;
  }

  /** The fixed permission of a plain key. Undefined for a user or a service account, whose rights are a list. */
  get preset(): Permission | undefined {
    if (this.key === undefined) return this.anonymous === undefined ? "write" : "read";
    return hasChangingRights(this.key) ? undefined : this.key.can;
  }

  /** The prefixes under which the key has any action, in UTF-8 order; `[""]` if there is no limit. May be empty. */
  get folders(): readonly string[] {
    return prefixesOf(this.rights);
  }

  /** Whether the key may list all of the client's files, and therefore learn their totals. */
  get coversAll(): boolean {
    return this.may("list", "");
  }

  /** Whether the grant was authenticated with the root key, which also signs in as operator. */
  get isRoot(): boolean {
    return this.key?.isRoot === true;
  }

  /** Whether the key has any action for a name or prefix. To the key, other names look missing. */
  covers(name: string): boolean {
    return isHidden(name) ? this.may("get", name) : enclosingPrefix(this.rights, undefined, name) !== undefined;
  }

  /** Like `covers`, for an existing file. Also checks that an anonymous reader may read it. */
  coversFile(file: FileRecord): boolean {
    return this.covers(file.name) && (this.anonymous === undefined || mayRead(this.anonymous, file));
  }

  /** Marks a restricted key's own hidden files: their names contain `/` and this tag. Empty with full access. */
  get tag(): string {
    return this.hasFullAccess ? "" : this.keyId.replaceAll("-", "").slice(0, tagLength);
  }

  /**
   * Narrows `prefix` to the prefixes of the names that the key may list, or for which it has any action, in UTF-8 order.
   * Every listing calls this, through `scanScope`, so a client's prefix can never reach hidden names, or the suffix after
   * the NUL in a noncurrent version's name.
   */
  narrowPrefix(prefix: string, action: "list" | "any" = "list"): readonly string[] {
    if (!isListable(prefix)) return [];
    const { anonymous } = this;
    if (anonymous !== undefined)
      return this.covers(prefix) && mayList(anonymous, prefix.slice(anonymous.folder.length)) ? [prefix] : [];
    if (action === "any" ? this.covers(prefix) : this.may(action, prefix)) return [prefix];
    const allowed = prefixesOf(this.rights, action === "any" ? undefined : action);
    return allowed.filter((each) => each.startsWith(prefix) && isListable(each));
  }

  /**
   * A grant that lists the buckets in which a user has any action. Use it to find their names, never to list files. A
   * plain key sees a bucket only if it sees something in it, so it gets its own grant.
   */
  ofBucketNames(): Grant {
    if (this.preset !== undefined) return this;
    const buckets = this.folders.map((prefix): Right => ({ prefix: bucketOf(prefix) || prefix, actions: ["list"] }));
    return new Grant({ client: this.client, key: this.key, rights: normalizeRights(buckets) }, undefined);
  }
}

function isListable(prefix: string): boolean {
  return !isHidden(prefix) && !prefix.includes("\0");
}

/** The limits that the log will derive from the key behind a command for this name, for checks made before proposing. */
export function actorOf({ key, rights }: Grant, name: FileName): Actor {
  return actorFor(key, rights, name);
}

/** Before the first sign-out it is the secret's fingerprint alone, as in the tokens of older releases. */
function sessionFingerprintOf({ secretHash, sessionEpoch }: Pick<ClientRecord, "secretHash" | "sessionEpoch">): string {
  return secretFingerprint(sessionEpoch === undefined ? secretHash : hashSecret(`${secretHash} ${sessionEpoch}`));
}

export function hashSecret(secret: string): Sha256 {
  return hash("sha256", secret) as Sha256;
}

/** A client's id and secret. Checking the same object a second time is cheaper. */
export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

/** An id, and the fingerprint of its secret from a session token that has been verified. */
export interface SessionProof {
  readonly clientId: string;
  readonly fingerprint: string;
}

/** What shows that a request may act under an id. */
export type Proof = Credentials | SessionProof;
