/**
 * A `Grant` is the result of authentication: it states which client a request acts for, and which names and rights it
 * has. The service's file operations require one. This file also checks credentials against the catalog.
 */

import { hash, timingSafeEqual } from "node:crypto";
import { DepositoError } from "../../base/errors.ts";
import { filterPaced, type Pacer } from "../../base/flow/pacer.ts";
import { type ClientId, parseClientId, type Sha256 } from "../../base/ids.ts";
import { actorFor, isOperatorKey, onlyAdding } from "../../catalog/apply/prechecks.ts";
import { isFileCommand } from "../../catalog/commands/command-layouts.ts";
import type { Command } from "../../catalog/commands/command-types.ts";
import type { EventRequest } from "../../catalog/events/event.ts";
import { hasSubscriptions } from "../../catalog/events/outbox.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { type PublicAccess, publicAccess } from "../../catalog/folders/public-access.ts";
import { hasUploadTag } from "../../catalog/model/multipart-names.ts";
import { type FileName, isHidden, type PublicName } from "../../catalog/model/names.ts";
import {
  type Action,
  allRights,
  normalizeRights,
  presetActions,
  type Right,
  type Rights,
} from "../../catalog/model/rights.ts";
import { type SecretFingerprint, secretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import type { Actor, CatalogView, ClientRecord } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  isFullAccess,
  type KeyId,
  publicIdOf,
  readAccessKey,
  readKeyByPublicId,
} from "../../catalog/tables/access-keys.ts";
import { readRights } from "../../catalog/tables/key-rights.ts";
import { readClient, readFile } from "../../catalog/tables/read-rows.ts";
import { Access, type Details } from "../policy/access.ts";
import type { Exception } from "../policy/decide.ts";
import { statementOfRights } from "../policy/presets.ts";
import { Principal } from "../policy/principal.ts";
import type { ProviderRules } from "../policy/provider-rules.ts";
import { clientPrincipal, readAnonymous, readPrincipal, withdrawnPrincipal } from "../policy/read-principal.ts";
import { narrowPrincipal, type SessionLimits } from "../policy/session-limits.ts";
import { type RightExceptions, summaryOf } from "../policy/summary.ts";
import type { ChangeListener } from "./audit-changes.ts";

/** An unknown client's secret is compared with this hash, so that the response time does not reveal the difference. */
const dummySecretHash = hashSecret("");
/**
 * Caches the hash that each credentials object matched, to avoid hashing the secret again while that hash is current.
 */
const matched = new WeakMap<Credentials, Sha256>();
const tagLength = 10;
const withdrawn = withdrawnPrincipal("the withdrawal of these credentials");

/** A secret that gives access to a client's files: the client's own, or that of an additional access key. */
export interface SecretRow extends Pick<ClientRecord, "secretHash" | "sealedSecret"> {
  readonly client: ClientRecord;
  /** Undefined for the client's own secret, which has all rights. */
  readonly key: AccessKey | undefined;
  /**
   * The rights that the log checks. The log ignores a policy's `Deny` and conditions, so `principal` may allow less.
   */
  readonly rights: Rights;
  readonly principal: Principal;
  readonly catalog: CatalogView;
  readonly nowMs: number;
  /** The node's identity provider. Without one, people and their keys have no rights. */
  readonly openid?: ProviderRules | undefined;
}

type Identity = Omit<SecretRow, "secretHash" | "sealedSecret">;

interface RequestFields {
  readonly provenBy: SecretFingerprint | undefined;
  readonly isAnonymous?: true;
  readonly request?: EventRequest;
  readonly lockTokens?: readonly string[];
}

/** Looks up the id in credentials. Undefined if it is unknown, the key has expired, or the client or user is disabled. */
export function readSecretRow(
  catalog: CatalogView,
  text: string,
  nowMs: number,
  openid: ProviderRules | undefined,
): SecretRow | undefined {
  const key = readKeyByPublicId(catalog, text);
  const clientId = key?.clientId ?? parseClientId(text);
  const client = clientId && readClient(catalog, clientId);
  const isExpired = key?.endsAt !== undefined && key.endsAt <= nowMs;
  if (client === undefined || client.isDisabled === true || isExpired) return undefined;
  const rights = key === undefined ? allRights : readRights(catalog, key);
  const { secretHash, sealedSecret } = key ?? client;
  return (
    rights && {
      client,
      key,
      rights,
      principal: readPrincipal(catalog, client, key, openid),
      catalog,
      nowMs,
      openid,
      secretHash,
      sealedSecret,
    }
  );
}

/** What a request may do. Only authentication creates a grant. */
export class Grant {
  /** The client's record at the time of authentication. */
  readonly client: ClientRecord;
  readonly key: AccessKey | undefined;
  /** Decides by the rights at authentication, or at the latest `revalidate` that passed. */
  readonly access: Access;
  /** The fingerprint of the secret that was used. Undefined if the node itself acts. */
  readonly provenBy: SecretFingerprint | undefined;
  /** Set for a reader without credentials. */
  readonly anonymous: PublicAccess | undefined;
  /** Called for each change made with this grant. A grant belongs to a single request. */
  onChange: ChangeListener | undefined;
  /** Describes the request for the events of its changes. */
  describeRequest: (() => EventRequest) | undefined;
  /**
   * Set if policy documents apply. Matching their wildcards can take milliseconds per name, so loops over names are
   * paced.
   */
  pacer: Pacer | undefined;
  /**
   * The lock tokens that a WebDAV request has sent. If set, even to `[]`, its writes respect all other WebDAV locks.
   */
  lockTokens: readonly string[] | undefined;
  #identity: Identity;
  #session: SessionClaims | undefined;
  #includesOthersUploads = false;

  private constructor(identity: Identity, provenBy: SecretFingerprint | undefined, anonymous?: PublicAccess) {
    const { client, key, principal, catalog, nowMs } = identity;
    const tagsOf = (name: string) => readFile(catalog, client.clientId, name as FileName)?.attributes?.tags;
    this.client = client;
    this.key = key;
    this.#identity = identity;
    const readCurrent = () => this.#readIdentity(catalog, this.#identity.nowMs)?.principal ?? withdrawn;
    this.access = new Access(principal, { nowMs, tagsOf }, readCurrent);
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
   * Whose share of a node's slots, queues and memory the request takes (see `FairSharePool`). A share has three levels:
   * group, person and key. Links, service accounts and temporary keys count as the person who made them. Anonymous
   * readers, guests and users are separate groups, so that they cannot shut out each other or the owner.
   */
  get share(): { readonly names: readonly [group: string, person: string, key: string] } {
    const { anonymous, key, keyId, clientId } = this;
    if (anonymous !== undefined) return { names: [`readers of ${clientId}`, anonymous.name, anonymous.name] };
    // A link or a service account shares its part with its temporary keys, or it could crowd out its maker's other
    // keys.
    if (key?.parent !== undefined) return { names: [this.#group, key.parent, keyId] };
    return { names: [this.#group, keyId, this.temporaryKey?.accessKeyId ?? keyId] };
  }

  get #group(): string {
    const { key, clientId } = this;
    if (this.isGuest || this.sessionLimits?.link !== undefined) return `guests of ${clientId}`;
    return this.canChange || (key !== undefined && key.isRoot !== true) ? `users of ${clientId}` : clientId;
  }

  /** The group and person of `share`, for queues that serve their owners in turn: more keys bring no more turns. */
  get party(): string {
    const { names } = this.share;
    return `${names[0]} ${names[1]}`;
  }

  /** Whether the credentials are those of a link to a folder. */
  get isGuest(): boolean {
    return this.key?.link !== undefined;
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

  /** The grant for a verified session token of the row. Undefined if the session has been ended. */
  static ofSession(row: SecretRow, session: SessionClaims): Grant | undefined {
    if (fingerprintOf(row.key ?? row.client, session.limits) !== session.fingerprint) return undefined;
    const grant = Grant.ofVerified(narrowed(row, session.limits));
    grant.#session = session;
    return grant;
  }

  /** The limits of this session. A token that is issued for this grant must carry the same limits. */
  get sessionLimits(): SessionLimits | undefined {
    return this.#session?.limits;
  }

  /** Set if the request was signed with a temporary key. `key` and `publicId` are then its parent's. */
  get temporaryKey(): SessionClaims["temporaryKey"] {
    return this.#session?.temporaryKey;
  }

  /**
   * The fingerprint for a session token. Changing the secret or ending the key's sessions changes it, which revokes the
   * token.
   */
  get sessionFingerprint(): string {
    return this.fingerprintFor(undefined);
  }

  /**
   * The fingerprint for a token with these limits. Links have their own, so signing out does not revoke a shared link.
   */
  fingerprintFor(limits: SessionLimits | undefined): string {
    return fingerprintOf(this.key ?? this.client, limits);
  }

  /** The grant for a request that another node has authenticated with `keyId`. The log checks `provenBy`. */
  static forwarded(
    catalog: CatalogView,
    keyId: KeyId,
    provenBy: SecretFingerprint | undefined,
    nowMs: number,
    openid?: ProviderRules,
  ): Grant | undefined {
    const key = readAccessKey(catalog, keyId);
    const client = readClient(catalog, key?.clientId ?? keyId);
    const rights = key === undefined ? allRights : readRights(catalog, key);
    if (client === undefined || rights === undefined) return undefined;
    return new Grant(
      { client, key, rights, principal: readPrincipal(catalog, client, key, openid), catalog, nowMs, openid },
      provenBy,
    );
  }

  /** Narrows a `forwarded` grant to the limits of the session that the other node has verified. */
  within(limits: SessionLimits): Grant {
    const grant = new Grant(narrowed(this.#identity, limits), this.provenBy);
    grant.#session = { fingerprint: this.fingerprintFor(limits), limits };
    return grant;
  }

  /** The grant for anonymous access under a public name. Undefined if no folder has that name. */
  static ofAnonymous(catalog: CatalogView, name: PublicName, nowMs: number): Grant | undefined {
    const found = publicAccess(catalog, name);
    if (found === undefined) return undefined;
    const { client, access } = found;
    const rights = [{ prefix: access.folder, actions: presetActions.read }];
    const principal = readAnonymous(catalog, client, access);
    return new Grant({ client, key: undefined, rights, principal, catalog, nowMs }, undefined, access);
  }

  /**
   * A grant with the client's full rights, whatever its bucket policies say. Use it to read settings that apply to a
   * request, never to perform the request.
   */
  ofClient(): Grant {
    if (this.#identity.principal === clientPrincipal) return this;
    const identity = { ...this.#identity, key: undefined, rights: allRights, principal: clientPrincipal };
    const grant = new Grant(identity, this.provenBy);
    grant.onChange = this.onChange;
    return grant;
  }

  /**
   * The fields that a command takes from its request: the secret's fingerprint or the lack of credentials, its lock
   * tokens and, if a webhook may get an event, the request's description.
   */
  fieldsFor(command: Command): RequestFields {
    const { provenBy, describeRequest, lockTokens } = this;
    const { catalog } = this.#identity;
    const isAnonymous = this.anonymous !== undefined && (command.type === "deposit" || command.type === "remove");
    const proof = isAnonymous ? { provenBy, isAnonymous } : { provenBy };
    const sender = lockTokens !== undefined && isFileCommand(command) ? { ...proof, lockTokens } : proof;
    const isWanted = isFileCommand(command) && hasSubscriptions(catalog, command);
    return isWanted && describeRequest !== undefined ? { ...sender, request: describeRequest() } : sender;
  }

  /**
   * Whether the request may go on: its credentials are not withdrawn, and the current rights allow what it relies on.
   * If so, the grant has those rights from now on. A token's expiry only says until when a request may start.
   */
  revalidate(catalog: CatalogView, nowMs: number): boolean {
    const current = this.#readIdentity(catalog, nowMs);
    if (current === undefined || !this.access.follow(current.principal, nowMs)) return false;
    this.#identity = current;
    return true;
  }

  /**
   * Call it where a refusal would pass for an absence. The present rights may have decided (`isStaleAt`), and the request
   * must not omit a name that it has counted on.
   * @throws {DepositoError} `forbidden`
   */
  requireCurrent(): void {
    const { principal, catalog, nowMs } = this.#identity;
    if (principal.parts.isStaleAt?.("") && !this.revalidate(catalog, nowMs))
      throw new DepositoError("forbidden", "the rights of this key were changed during the request: send it again");
  }

  /** What the same credentials yield now. Undefined if they have been withdrawn. */
  #readIdentity(catalog: CatalogView, nowMs: number): Identity | undefined {
    if (this.anonymous !== undefined) {
      const current = Grant.ofAnonymous(catalog, this.anonymous.name, nowMs);
      const isSameFolder = current?.clientId === this.clientId && current.anonymous?.folder === this.anonymous.folder;
      return isSameFolder ? current.#identity : undefined;
    }
    const row = readSecretRow(catalog, this.publicId, nowMs, this.#identity.openid);
    if (row?.secretHash !== (this.key ?? this.client).secretHash) return undefined;
    if (this.hasFullAccess && !this.#hasFullAccessAs(row)) return undefined;
    if (this.#session === undefined) return row;
    const { fingerprint, limits } = this.#session;
    return fingerprintOf(row.key ?? row.client, limits) === fingerprint ? narrowed(row, limits) : undefined;
  }

  /** Whether the grant has all the rights of the client. */
  get hasFullAccess(): boolean {
    return this.#hasFullAccessAs(this.#identity);
  }

  #hasFullAccessAs({ key, principal }: Identity): boolean {
    const limits = this.sessionLimits;
    // A person's session always has limits, which name the policies of its sign-in.
    if (principal.parts.isAdministrator) return (this.temporaryKey ?? limits?.policy ?? limits?.link) === undefined;
    return limits === undefined && this.anonymous === undefined && (key === undefined || isFullAccess(key));
  }

  /** Whether the grant may manage the cluster: it is root's, or that of an administrator of root's client. */
  get isOperator(): boolean {
    const { catalog, key } = this.#identity;
    return this.hasFullAccess && this.temporaryKey === undefined && isOperatorKey(catalog, key);
  }

  /**
   * Whether the key has the right on a name, or on everything under a prefix. After the answer true, the request ends
   * if the key loses that right (`Access.relyOn`). Hidden files hold unfinished uploads, so a key that may upload may
   * read and change the hidden files of its own uploads.
   */
  may(right: Action | Exception, name: string, details?: Details): boolean {
    if (!isHidden(name)) return this.access.relyOn(() => this.access.reach(right, name, details) === "all");
    if (right === "bucket" || right === "configure") return false;
    return this.mayAnywhere("add") && (this.#includesOthersUploads || this.ownsUpload(name));
  }

  /**
   * Like `may`, but losing the right does not end the request. Use it for optional rights, such as to show more
   * metadata.
   */
  mayAlso(right: Action, name: string, details?: Details): boolean {
    return this.access.peek(() => this.may(right, name, details));
  }

  /** Whether the key started the upload that a hidden name belongs to. A key with full access owns them all. */
  ownsUpload(name: string): boolean {
    return this.tag === "" || hasUploadTag(name, this.tag);
  }

  /**
   * Opens the hidden files of other keys' uploads to this request, if a policy allows its action on `target`. The caller
   * must check each upload's target, which not every hidden name contains. Anonymous callers never reach a key's upload.
   */
  includeOthersUploads(target: string, details?: Details): void {
    const isAllowed = () => {
      const reach = this.access.reach("others-uploads", target, details);
      return details?.isPrefix === true ? reach !== "none" : reach === "all";
    };
    this.#includesOthersUploads = this.anonymous === undefined && this.access.relyOn(isAllowed);
  }

  mayAnywhere(right: Action | Exception, details?: Details): boolean {
    return this.access.relyOn(() => this.access.reach(right, "", { ...details, isSomeEnough: true }) !== "none");
  }

  /**
   * Whether the key may list any name. Unlike `mayAnywhere`, this is false for a service account that is limited to
   * `a/` while its user may list only `b/`.
   */
  get listsAnything(): boolean {
    return this.access.peek(() => this.narrowPrefix("").length > 0);
  }

  /** A summary for people and programs: where the key has each right, at least for some names or requests. */
  get rights(): Rights {
    return summaryOf(this.#identity.principal, this.#identity.rights).rights;
  }

  /** Where `rights` do not hold in full. */
  get exceptions(): RightExceptions | undefined {
    return summaryOf(this.#identity.principal, this.#identity.rights).exceptions;
  }

  /** Whether a policy's document takes part in the decisions. */
  get hasDocuments(): boolean {
    return this.#identity.principal.hasDocuments;
  }

  /** Whether the rights can be changed while the secret stays the same. */
  get canChange(): boolean {
    return this.#identity.principal.parts.canChange === true;
  }

  /** See `PrincipalParts.limit`. */
  get limit(): string | undefined {
    return this.#identity.principal.parts.limit;
  }

  /** The prefixes under which the key has any action, in UTF-8 order; `[""]` if there is no limit. May be empty. */
  get folders(): readonly string[] {
    return this.access.prefixes("any");
  }

  /** Whether the key may list all of the client's files, and therefore learn their totals. */
  get coversAll(): boolean {
    return this.mayAlso("list", "");
  }

  /** Whether the grant was authenticated with the root key itself, and not with one of its temporary keys. */
  get isRoot(): boolean {
    return this.key?.isRoot === true && this.sessionLimits === undefined && this.temporaryKey === undefined;
  }

  /** Whether the key has any action for a name or prefix. To the key, other names look missing. */
  covers(name: string): boolean {
    return isHidden(name) ? this.may("get", name) : this.access.reach("any", name) === "all";
  }

  /**
   * Whether the key may know of a folder and its rules. `folders` and `covers` are too wide for that: they ignore every
   * `Deny`, and take any action on a bucket for one on all of its names.
   */
  hasRightIn(prefix: string): boolean {
    return this.hasFullAccess || (!this.isClosed(prefix) && this.access.hasRightIn(prefix));
  }

  /**
   * Whether a `Deny` keeps the key out of a subfolder that holds the prefix (`Access.isClosed`). The key may then neither
   * see nor change a setting that names the prefix, whatever it may do with the bucket.
   */
  isClosed(prefix: string): boolean {
    return this.hasDocuments && !this.hasFullAccess && this.access.isClosed(prefix);
  }

  /** Whether the key's folders include the prefix, and no part of it can be closed. Rights alone decide. */
  knowsAllIn(prefix: string): boolean {
    if (this.hasFullAccess) return true;
    const denial = this.access.peek(() => this.access.denial("s3:GetObject", prefix, { isPrefix: true }));
    return denial === undefined && this.folders.some((own) => prefix.startsWith(own));
  }

  /** Whether the lists of rules and of public folders are complete for this key. */
  get knowsAllFolders(): boolean {
    return this.hasFullAccess || (this.coversAll && this.knowsAllIn(""));
  }

  /** Whether the request's own action is allowed on the folder itself. A right on a subfolder only gets it admitted. */
  coversRequest(folder: string): boolean {
    if (this.hasFullAccess) return true;
    const details = { action: this.access.declaredAction, isPrefix: false };
    return this.covers(folder) && this.access.reach("any", folder, details) !== "none";
  }

  /** Marks a restricted key's own uploads: their ids contain this tag. Empty with full access. */
  get tag(): string {
    return this.hasFullAccess ? "" : this.keyId.replaceAll("-", "").slice(0, tagLength);
  }

  /**
   * Narrows `prefix` to the prefixes of the names that the key may list, or for which it has any action, in UTF-8 order.
   * Every listing calls this, through `scanScope`, so a client's prefix can never reach hidden names, or the suffix after
   * the NUL in a noncurrent version's name.
   */
  narrowPrefix(prefix: string, right: "list" | "any" = "list", details?: Details): readonly string[] {
    if (!isListable(prefix)) return [];
    const reach = (each: string) => {
      const ask = () => this.access.reach(right, each, { ...details, isPrefix: true });
      // A scan of a fully allowed folder does not check each name, so the request must end if any name becomes
      // forbidden.
      if (this.access.relyOn(() => ask() === "all")) return "all";
      return this.access.relyOn(() => ask() !== "none") ? "some" : "none";
    };
    const whole = reach(prefix);
    if (whole !== "some") return whole === "all" ? [prefix] : [];
    // An anonymous listing is allowed or refused whole.
    if (this.anonymous !== undefined) return [];
    const allowed = this.access.prefixes(right, details);
    if (allowed.some((each) => prefix.startsWith(each))) return [prefix];
    return allowed.filter((each) => each.startsWith(prefix) && isListable(each) && reach(each) !== "none");
  }

  /**
   * Returns a grant for finding the names of buckets. Never use it to list files. A user with any right on
   * `photos/2024/` sees the bucket `photos`. A key with fixed folders sees a bucket only if it sees something in that
   * bucket, so its grant is returned unchanged.
   */
  ofBucketNames(): Grant {
    if (this.access.reach("any", "", { action: "s3:ListAllMyBuckets" }) === "all") return this.ofClient();
    if (!this.canChange) return this;
    const buckets = this.folders.map((prefix): Right => ({ prefix: bucketOf(prefix) || prefix, actions: ["list"] }));
    const rights = normalizeRights(buckets);
    const principal = new Principal({ sets: [[statementOfRights(rights, "the names of buckets")]] });
    const grant = new Grant({ ...this.#identity, rights, principal }, undefined);
    grant.#session = this.#session;
    return grant;
  }

  /**
   * Returns a synchronous test of whether one of these files may be read. The code that writes a listing cannot await
   * the pacer, so paced checks run here in advance.
   */
  async readableAmong(files: readonly { readonly name: string }[]): Promise<(name: string) => boolean> {
    const mayRead = (name: string) => this.mayAlso("get", name);
    if (this.pacer === undefined) return mayRead;
    const names = files.map(({ name }) => name);
    const readable = new Set(await filterPaced(this.pacer, names, mayRead));
    return (name) => readable.has(name);
  }

  /**
   * Returns the limits on a command for this name. They are the limits that the log derives from the key, tightened by
   * what the log cannot see: an anonymous caller, a policy document that forbids deleting, or a session's limits.
   */
  actorFor(name: FileName): Actor {
    const isNarrowed = this.anonymous !== undefined || (this.hasDocuments && !this.mayAlso("delete", name));
    const actor = isNarrowed ? onlyAdding : actorFor(this.key, this.#identity.rights, name);
    return this.hasFullAccess || actor.isLimited ? actor : { ...actor, isLimited: true };
  }
}

export function isListable(prefix: string): boolean {
  return !isHidden(prefix) && !prefix.includes("\0");
}

function narrowed<Row extends Identity>(row: Row, limits: SessionLimits | undefined): Row {
  if (limits === undefined) return row;
  return { ...row, principal: narrowPrincipal(row.catalog, row.client.clientId, row.principal, limits) };
}

/** Before the first sign-out it is the secret's fingerprint alone, as in the tokens of older releases. */
function fingerprintOf(
  { secretHash, sessionEpoch, linkEpoch = 0 }: Pick<ClientRecord, "secretHash" | "sessionEpoch" | "linkEpoch">,
  limits: SessionLimits | undefined,
): string {
  if (limits?.link !== undefined) return secretFingerprint(hashSecret(`${secretHash} link ${linkEpoch}`));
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

/** What a token that has been verified says about its parent. */
export interface SessionClaims {
  /** The parent's `Grant.fingerprintFor(limits)` when the token was issued. */
  readonly fingerprint: string;
  readonly limits?: SessionLimits | undefined;
  readonly temporaryKey?: { readonly accessKeyId: string; readonly expiresAtMs: number } | undefined;
}

/** A token's claims, and the id of its parent. */
export interface SessionProof extends SessionClaims {
  readonly clientId: string;
}

/** What shows that a request may act under an id. */
export type Proof = Credentials | SessionProof;
