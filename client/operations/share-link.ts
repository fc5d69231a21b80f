/** Builds the links that `DepositoClient.share` returns: presigned S3 GET URLs (AWS Signature Version 4). */

import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { featureLevels } from "../base/feature-levels.ts";
import { encodeName } from "../base/names.ts";
import { isSessionToken } from "../base/session-token.ts";
import { hexOf } from "../base/sha256.ts";
import { type Abortable, type Connection, readJson } from "../connection/connection.ts";
import { clusterStatus } from "../connection/response-checks.ts";
import type { LinkJson } from "../wire/session.ts";
import { onNewerNode } from "./newer-routes.ts";

export interface SharedFile {
  /** The URL at which links are served. The signature does not cover its path, which a proxy removes. */
  readonly s3: string;
  /** The URL with which the link begins, if that is not `s3`. */
  readonly base?: string | undefined;
  readonly clientId: string;
  readonly secret: string;
  /** Set if the id and the secret are those of a temporary key. */
  readonly token?: string | undefined;
  readonly name: string;
  /** At most 604,800: a week. */
  readonly seconds: number;
  /** The media type with which the link serves the file, whatever type the file has by then. */
  readonly contentType?: string | undefined;
  readonly now: Date;
}

export interface LinkOptions extends Abortable, Pick<SharedFile, "seconds" | "contentType"> {}

const bytesOf = (text: string) => new TextEncoder().encode(text);
const sign = (key: Uint8Array, text: string) => hmac(sha256, key, bytesOf(text));

/**
 * Returns a link that retrieves one file without credentials until it expires. The link is signed locally, with no
 * request.
 */
export function shareLink(file: SharedFile): string {
  const { s3, base = s3, clientId, secret, token, name, seconds, contentType, now } = file;
  const signedAt = now.toISOString().replace(/[-:]|\.\d{3}/g, "");
  const date = signedAt.slice(0, 8);
  const scope = `${date}/us-east-1/s3/aws4_request`;
  const url = new URL(base);
  const path = `/all-files/${escapedName(name)}`;
  const parameters = {
    "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
    "X-Amz-Credential": `${clientId}/${scope}`,
    "X-Amz-Date": signedAt,
    "X-Amz-Expires": String(seconds),
    ...(token !== undefined && { "X-Amz-Security-Token": token }),
    "X-Amz-SignedHeaders": "host",
    ...(contentType !== undefined && { "response-content-type": contentType }),
  };
  const query = Object.entries(parameters)
    .map(([key, value]) => `${key}=${escaped(value)}`)
    .join("&");
  const request = ["GET", path, query, `host:${new URL(s3).host}`, "", "host", "UNSIGNED-PAYLOAD"].join("\n");
  const text = ["AWS4-HMAC-SHA256", signedAt, scope, hexOf(sha256(bytesOf(request)))].join("\n");
  const key = [date, "us-east-1", "s3", "aws4_request"].reduce(sign, bytesOf(`AWS4${secret}`));
  return `${url.origin}${url.pathname.replace(/\/$/, "")}${path}?${query}&X-Amz-Signature=${hexOf(sign(key, text))}`;
}

interface ShareOptions extends LinkOptions, Pick<SharedFile, "clientId" | "secret" | "name"> {
  /** Finds out when the key expires; null if it never does. */
  readonly keyExpiry: () => Promise<string | null>;
}

/**
 * Returns a link at an address that works for the caller. Behind a proxy, a node knows only the `Host` that it is sent.
 * So if the API port serves links, the link is signed for that host, but leads to the endpoint.
 * @throws {TypeError} if the node does not serve S3.
 */
export async function createLink(connection: Connection, options: ShareOptions): Promise<string> {
  const { clientId, secret, name, seconds, contentType, signal } = options;
  const { status, endpoint } = await connection.request(
    { method: "GET", path: "/v1/cluster", signal },
    async (open) => ({
      status: await readJson(open, clusterStatus),
      endpoint: open.endpoint,
    }),
  );
  const apiUrl = status.shareUrl ?? status.proxyShareUrl;
  const s3 = apiUrl ?? status.s3;
  if (s3 === undefined || s3 === null)
    throw new TypeError("the node does not serve S3: its configuration has no S3 address");
  const reachable = (link: string, base: string) => (apiUrl === undefined ? link : atEndpoint(link, name, base));
  // A link that is signed here cannot be ended, and lets its readers test guesses of the secret.
  if (status.level >= featureLevels.temporaryKeys || isSessionToken(secret)) {
    const request = {
      method: "POST",
      path: `/v1/links/${encodeName(name)}`,
      // A node of an earlier release refuses the optional fields.
      json: {
        expiresInSeconds: seconds,
        contentType,
        ...(status.proxyShareUrl !== undefined && { throughProxy: true }),
      },
      signal,
    };
    return await connection.request(request, async (open) =>
      reachable((await readJson<LinkJson>(open, { url: "string" })).url, open.endpoint),
    );
  }
  const now = new Date();
  const endsAt = await options.keyExpiry();
  const keySeconds = endsAt === null ? seconds : Math.max(1, Math.floor((Date.parse(endsAt) - now.getTime()) / 1000));
  const link = shareLink({ s3, clientId, secret, name, seconds: Math.min(seconds, keySeconds), contentType, now });
  return reachable(link, endpoint);
}

/** Makes a link that the API port serves start with the URL at which the caller reaches that port. */
export function atEndpoint(link: string, name: string, endpoint: string): string {
  return endpoint + link.slice(link.indexOf(`/all-files/${escapedName(name)}?`));
}

export async function endLinks(connection: Connection, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: "/v1/links", isChange: true, signal };
  await onNewerNode("end links", connection.requestNoContent(request));
}

/** When a link expires, in milliseconds since the epoch. That is earlier than requested if its key expires first. */
export function linkExpiryMs(link: string): number {
  const query = new URL(link).searchParams;
  const signedAt = String(query.get("X-Amz-Date")).replace(/^(....)(..)(..T..)(..)/, "$1-$2-$3:$4:");
  return Date.parse(signedAt) + 1000 * Number(query.get("X-Amz-Expires"));
}

function escapedName(name: string): string {
  return name.split("/").map(escaped).join("/");
}

/** Percent-encodes all but letters, digits and `-._~`, as signatures require. */
function escaped(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}
