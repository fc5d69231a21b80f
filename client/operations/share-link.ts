/** Builds the links that `DepositoClient.share` returns: presigned S3 GET URLs (AWS Signature Version 4). */

import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { encodeName } from "../base/names.ts";
import { hexOf } from "../base/sha256.ts";
import { type Abortable, type Connection, readJson } from "../connection/connection.ts";
import { clusterStatus } from "../connection/response-checks.ts";
import type { LinkJson } from "../wire/session.ts";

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

export interface LinkOptions extends Abortable, Pick<SharedFile, "seconds" | "contentType"> {
  /** The link is for somebody else, so prefer the cluster's `consoleUrl` to the address that this client uses. */
  readonly atPublicAddress?: boolean;
}

const bytesOf = (text: string) => new TextEncoder().encode(text);
const sign = (key: Uint8Array, text: string) => hmac(sha256, key, bytesOf(text));

/** Signs a link that retrieves one file without credentials until it expires. A node calls this for `createLink`. */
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

/**
 * Returns a link at an address that works for the caller. Behind a proxy, a node knows only the `Host` that it is sent.
 * So if the API port serves links, the link is signed for that host, but leads to the endpoint.
 * @throws {TypeError} if the node does not serve S3.
 */
export async function createLink(connection: Connection, name: string, options: LinkOptions): Promise<string> {
  const { seconds, contentType, signal } = options;
  const { status, endpoint } = await connection.request(
    { method: "GET", path: "/v1/cluster", signal },
    async (open) => ({
      status: await readJson(open, clusterStatus),
      endpoint: open.endpoint,
    }),
  );
  const apiUrl = status.shareUrl ?? status.proxyShareUrl;
  if (apiUrl === undefined && !status.s3)
    throw new TypeError("the node does not serve S3: its configuration has no S3 address");
  // At that address the link is public anyway, and the proxy may choose a node of 0.10, which refuses the field.
  const isPublic = options.atPublicAddress && status.consoleUrl !== undefined && status.consoleUrl !== endpoint;
  const json = {
    expiresInSeconds: seconds,
    contentType,
    ...(status.proxyShareUrl !== undefined && { throughProxy: true }),
    ...(isPublic && { atPublicAddress: true }),
  };
  return await connection.request(
    { method: "POST", path: `/v1/links/${encodeName(name)}`, json, signal },
    async (open) => {
      const { url } = await readJson<LinkJson>(open, { url: "string" });
      return apiUrl === undefined || isPublic ? url : atEndpoint(url, name, open.endpoint);
    },
  );
}

/** Makes a link that the API port serves start with the URL at which the caller reaches that port. */
export function atEndpoint(link: string, name: string, endpoint: string): string {
  return endpoint + link.slice(link.indexOf(`/all-files/${escapedName(name)}?`));
}

export async function endLinks(connection: Connection, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: "/v1/links", isChange: true, signal };
  await connection.requestNoContent(request);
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
