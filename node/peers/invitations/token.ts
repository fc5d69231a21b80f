/**
 * Invitations and their tokens. An invitation's key is derived from the cluster's secrets, so every node can recompute
 * it and none stores it. The secrets cannot be computed from the key.
 *
 *   token = "dep1" base64url( cluster id:16 │ id:8 │ expiry in ms:6 │ key:16 │ peer addresses:UTF-8 │ CRC-32:4 )
 *                             └──────────────── terms ────────────┘
 */

import { hkdfSync, timingSafeEqual } from "node:crypto";
import { crc32 } from "node:zlib";
import { type ClusterId, parseClusterId } from "../../base/ids.ts";
import { uuidText } from "../../catalog/codec/uuid-bytes.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { PresharedKey } from "../transport/encryption.ts";

/** What the cluster has promised. Altering any field changes the key. */
export interface InvitationTerms {
  readonly clusterId: ClusterId;
  /** `invitationIdBytes` random bytes, in hexadecimal. */
  readonly id: string;
  readonly expiresAtMs: number;
}

export interface Invitation extends InvitationTerms {
  readonly key: Buffer;
}

export interface InvitationToken extends Invitation {
  /** The peer addresses of some members. */
  readonly addresses: readonly Address[];
}

export const invitationIdBytes = 8;
const tokenPrefix = "dep1";
const identityPrefix = "invitation.";
const idOffset = 16;
const expiryOffset = idOffset + invitationIdBytes;
const expiryBytes = 6;
const termsBytes = expiryOffset + expiryBytes;
const keyBytes = 16;
const checksumBytes = 4;

/** Returns one word that needs no quotes in a shell, in YAML or in a unit file. */
export function formatToken(token: InvitationToken): string {
  const addresses = token.addresses.map(({ host, port }) => `${host}:${port}`).join(",");
  const body = Buffer.concat([encodeTerms(token), token.key, Buffer.from(addresses)]);
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32BE(crc32(body));
  return `${tokenPrefix}${Buffer.concat([body, checksum]).toString("base64url")}`;
}

/** Returns undefined unless `text` is exactly what `formatToken` returned. */
export function parseToken(text: string): InvitationToken | undefined {
  const bytes = Buffer.from(text.slice(tokenPrefix.length), "base64url");
  const terms = decodeTerms(bytes);
  if (terms === undefined) return undefined;
  const addresses = bytes
    .toString("utf8", termsBytes + keyBytes, bytes.length - checksumBytes)
    .split(",")
    .map((each) => ({ host: each.slice(0, each.lastIndexOf(":")), port: Number(each.split(":").at(-1)) }));
  const token = { ...terms, key: bytes.subarray(termsBytes, termsBytes + keyBytes), addresses };
  const isValid = addresses.every(({ host, port }) => /^[\w.:%-]+$/.test(host) && isPort(port));
  return isValid && formatToken(token) === text ? token : undefined;
}

/** The key with which the invited machine and the cluster authenticate each other. Its identity travels in clear. */
export function presharedKeyOf(invitation: Invitation): PresharedKey {
  const tag = derive(invitation.key, "tls identity", 8);
  const identity = `${identityPrefix}${Buffer.concat([encodeTerms(invitation), tag]).toString("base64url")}`;
  return { identity, psk: derive(invitation.key, "tls key", 32) };
}

/** The key with which the cluster calls back. Only that joiner accepts it, and no node of the cluster does. */
export function callbackKeyOf({ key }: Invitation, joiner: string): PresharedKey {
  return { identity: "callback", psk: derive(key, `callback to ${joiner}`, 32) };
}

interface InvitationSecrets {
  readonly secret: string;
  readonly otherSecret?: string | undefined;
  readonly adminToken: string;
  readonly otherAdminToken?: string | undefined;
}

/**
 * Derives the keys of invitations. An invitation hands over both the cluster secret and the admin token, so it takes
 * both to make one, and replacing either cancels all open invitations.
 */
export class InvitationKeys {
  readonly #current: string;
  /** During a rotation, nodes disagree on which secret and token are the current ones. */
  readonly #accepted: readonly string[];

  constructor({ secret, otherSecret, adminToken, otherAdminToken }: InvitationSecrets) {
    this.#current = JSON.stringify([secret, adminToken]);
    this.#accepted = [secret, otherSecret ?? secret].flatMap((each) =>
      [adminToken, otherAdminToken ?? adminToken].map((token) => JSON.stringify([each, token])),
    );
  }

  issue(terms: InvitationTerms): Invitation {
    return invitationOf(this.#current, terms);
  }

  /** The invitation that a TLS identity names; undefined if it was not issued with these secrets. */
  find(identity: string): Invitation | undefined {
    if (!identity.startsWith(identityPrefix)) return undefined;
    const terms = decodeTerms(Buffer.from(identity.slice(identityPrefix.length), "base64url"));
    if (terms === undefined) return undefined;
    const offered = Buffer.from(identity);
    return this.#accepted
      .map((secrets) => invitationOf(secrets, terms))
      .find((invitation) => {
        const expected = Buffer.from(presharedKeyOf(invitation).identity);
        return expected.length === offered.length && timingSafeEqual(expected, offered);
      });
  }
}

function invitationOf(secrets: string, terms: InvitationTerms): Invitation {
  return { ...terms, key: derive(secrets, `key of ${encodeTerms(terms).toString("hex")}`, keyBytes) };
}

function derive(material: Buffer | string, label: string, sizeBytes: number): Buffer {
  return Buffer.from(hkdfSync("sha256", material, "deposito-invitation/1", label, sizeBytes));
}

function encodeTerms({ clusterId, id, expiresAtMs }: InvitationTerms): Buffer {
  const bytes = Buffer.alloc(termsBytes);
  bytes.write(`${clusterId.replaceAll("-", "")}${id}`, "hex");
  bytes.writeUIntBE(expiresAtMs, expiryOffset, expiryBytes);
  return bytes;
}

function decodeTerms(bytes: Buffer): InvitationTerms | undefined {
  const clusterId = bytes.length < termsBytes ? undefined : parseClusterId(uuidText(bytes, 0));
  if (clusterId === undefined) return undefined;
  const id = bytes.toString("hex", idOffset, expiryOffset);
  return { clusterId, id, expiresAtMs: bytes.readUIntBE(expiryOffset, expiryBytes) };
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}
