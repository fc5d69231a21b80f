import { hash, timingSafeEqual } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { type ClientId, parseClientId, type Sha256 } from "../../base/ids.ts";
import { mayList, mayRead, type PublicAccess, publicAccess } from "../../catalog/folders/public-access.ts";
import { isHidden, type PublicName } from "../../catalog/model/names.ts";
import { type SecretFingerprint, secretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import type { Actor, CatalogView, ClientRecord, FileRecord } from "../../catalog/model/types.ts";
import {
  type AccessKey,
  isFullAccess,
  type KeyId,
  type Right,
  readAccessKey,
  rights,
} from "../../catalog/tables/access-keys.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import type { ChangeListener } from "./audit-changes.ts";

/** What an unknown client's secret is compared with, so that the answer takes as long. */
const dummySecretHash = hashSecret("");
/** The hash that matched the credentials, so that they are not hashed again while they have it. */
const matched = new WeakMap<Credentials, Sha256>();
const tagLength = 10;

/** What opens the files of a client: its own secret, or that of a further key. */
export interface SecretRow extends Pick<ClientRecord, "secretHash" | "sealedSecret"> {
  readonly client: ClientRecord;
  /** Undefined: the client's own secret, which may do everything. */
  readonly key: AccessKey | undefined;
}

/** Undefined: there is none of this id, or it has ended. */
export function readSecretRow(catalog: CatalogView, text: string, nowMs: number): SecretRow | undefined {
  const id = parseClientId(text);
  const key = id && readAccessKey(catalog, id);
  const client = id && readClient(catalog, key?.clientId ?? id);
  const isExpired = key?.endsAt !== undefined && key.endsAt <= nowMs;
  if (client === undefined || client.isDisabled === true || isExpired) return undefined;
  const { secretHash, sealedSecret } = key ?? client;
  return { client, key, secretHash, sealedSecret };
}

/** What a request may do. The verbs of the depot ask for one, and only authentication makes it. */
export class Grant {
  /** As it was when it asked. */
  readonly client: ClientRecord;
  readonly key: AccessKey | undefined;
  /** Left out by an older node that has authenticated the request. */
  readonly provenBy: SecretFingerprint | undefined;
  /** Of a reader without credentials. */
  readonly anonymous: PublicAccess | undefined;
  /** Hears of each change that is made with this grant, which belongs to one request. */
  onChange: ChangeListener | undefined;

  private constructor(
    { client, key }: Pick<SecretRow, "client" | "key">,
    provenBy: SecretFingerprint | undefined,
    anonymous?: PublicAccess,
  ) {
    this.client = client;
    this.key = key;
    this.provenBy = provenBy;
    this.anonymous = anonymous;
  }

  get clientId(): ClientId {
    return this.client.clientId;
  }

  /** What was sent for an id: that of the key, or of the client. */
  get keyId(): KeyId {
    return this.key?.keyId ?? this.clientId;
  }

  /** By what this node has applied; undefined: they open nothing. */
  static of(catalog: CatalogView, credentials: Credentials, nowMs: number): Grant | undefined {
    const row = readSecretRow(catalog, credentials.clientId, nowMs);
    if (row === undefined || matched.get(credentials) !== row.secretHash) {
      const [given, right] = [hashSecret(credentials.secret), row?.secretHash ?? dummySecretHash];
      const matches = timingSafeEqual(Buffer.from(given, "hex"), Buffer.from(right, "hex"));
      if (row === undefined || !matches) return undefined;
      matched.set(credentials, row.secretHash);
    }
    return new Grant(row, secretFingerprint(row.secretHash));
  }

  /** Of a request that another node has authenticated by this id; the log checks `provenBy`. */
  static forwarded(catalog: CatalogView, keyId: KeyId, provenBy: SecretFingerprint | undefined): Grant | undefined {
    const key = readAccessKey(catalog, keyId);
    const client = readClient(catalog, key?.clientId ?? keyId);
    return client && new Grant({ client, key }, provenBy);
  }

  /** What everyone may do under a public name; undefined: no folder has it. */
  static ofAnonymous(catalog: CatalogView, name: PublicName): Grant | undefined {
    const found = publicAccess(catalog, name);
    return found && new Grant({ client: found.client, key: undefined }, undefined, found.access);
  }

  /** That of the client's own secret: for what its settings say of a request, never for what the request asks. */
  ofClient(): Grant {
    if (this.key === undefined && this.anonymous === undefined) return this;
    const grant = new Grant({ client: this.client, key: undefined }, this.provenBy);
    grant.onChange = this.onChange;
    return grant;
  }

  /** Whether it would be given again. */
  isValid(catalog: CatalogView, nowMs: number): boolean {
    if (this.anonymous !== undefined)
      return isDeepStrictEqual(publicAccess(catalog, this.anonymous.name)?.access, this.anonymous);
    const { secretHash } = this.key ?? this.client;
    return readSecretRow(catalog, this.keyId, nowMs)?.secretHash === secretHash;
  }

  /** Whether it may do all that the client may. */
  get hasFullAccess(): boolean {
    return this.anonymous === undefined && (this.key === undefined || isFullAccess(this.key));
  }

  may(right: Right): boolean {
    if (this.anonymous !== undefined) return right === "read";
    return this.key === undefined || rights.indexOf(right) <= rights.indexOf(this.key.can);
  }

  /** What the names begin with that it opens; empty: all. */
  get folder(): string {
    return this.anonymous?.folder ?? this.key?.folder ?? "";
  }

  /** Whether a name, or the beginning of names, is open to it. Of hidden files a limited key has only its own. */
  covers(name: string): boolean {
    if (!isHidden(name) || this.anonymous !== undefined) return name.startsWith(this.folder);
    return this.tag === "" || name.includes(`/${this.tag}`);
  }

  /** The same of a file that is there. */
  coversFile(file: FileRecord): boolean {
    return this.covers(file.name) && (this.anonymous === undefined || mayRead(this.anonymous, file));
  }

  /** What the names of its own hidden files have behind a `/`; empty: it has those of the whole client. */
  get tag(): string {
    return this.hasFullAccess ? "" : this.keyId.replaceAll("-", "").slice(0, tagLength);
  }

  /**
   * The beginning of the names below `prefix` that are open to it; undefined: none are. Every list starts here, so no
   * client's prefix reaches hidden names, or the suffix behind the NUL in that of a noncurrent version.
   */
  narrowPrefix(prefix: string): string | undefined {
    if (isHidden(prefix) || prefix.includes("\0")) return undefined;
    if (this.anonymous !== undefined)
      return this.covers(prefix) && mayList(this.anonymous, prefix.slice(this.folder.length)) ? prefix : undefined;
    if (this.covers(prefix)) return prefix;
    return this.folder.startsWith(prefix) ? this.folder : undefined;
  }
}

/** What the log will find out about the key that proved a command. */
export function actorOf(grant: Grant): Actor {
  return { isLimited: !grant.hasFullAccess, mayOnlyAdd: !grant.may("write") };
}

export function hashSecret(secret: string): Sha256 {
  return hash("sha256", secret) as Sha256;
}

/** A client's id and secret. Checking the same object again costs less. */
export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}
