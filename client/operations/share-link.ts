/** Builds the links that `DepositoClient.share` returns: presigned S3 GET URLs (AWS Signature Version 4). */

import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { encodeName } from "../base/names.ts";
import { hexOf } from "../base/sha256.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import type { LinkJson } from "../session-wire.ts";

export interface SharedFile {
  /** The URL of a node's S3 endpoint. */
  readonly s3: string;
  readonly clientId: string;
  readonly secret: string;
  readonly name: string;
  /** At most 604,800: a week. */
  readonly seconds: number;
  readonly now: Date;
}

const bytesOf = (text: string) => new TextEncoder().encode(text);
const sign = (key: Uint8Array, text: string) => hmac(sha256, key, bytesOf(text));

/**
 * Returns a link that retrieves one file without credentials until it expires. The link is signed locally, with no
 * request.
 */
export function shareLink({ s3, clientId, secret, name, seconds, now }: SharedFile): string {
  const signedAt = now.toISOString().replace(/[-:]|\.\d{3}/g, "");
  const date = signedAt.slice(0, 8);
  const scope = `${date}/us-east-1/s3/aws4_request`;
  const url = new URL(s3);
  const path = `/all-files/${name.split("/").map(escaped).join("/")}`;
  const parameters = {
    "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
    "X-Amz-Credential": `${clientId}/${scope}`,
    "X-Amz-Date": signedAt,
    "X-Amz-Expires": String(seconds),
    "X-Amz-SignedHeaders": "host",
  };
  const query = Object.entries(parameters)
    .map(([key, value]) => `${key}=${escaped(value)}`)
    .join("&");
  const request = ["GET", path, query, `host:${url.host}`, "", "host", "UNSIGNED-PAYLOAD"].join("\n");
  const text = ["AWS4-HMAC-SHA256", signedAt, scope, hexOf(sha256(bytesOf(request)))].join("\n");
  const key = [date, "us-east-1", "s3", "aws4_request"].reduce(sign, bytesOf(`AWS4${secret}`));
  return `${url.origin}${path}?${query}&X-Amz-Signature=${hexOf(sign(key, text))}`;
}

/** Has a node sign the link, because S3 accepts no signature that is made with a session token. */
export async function requestLink(
  connection: Connection,
  name: string,
  { seconds, signal }: Abortable & { readonly seconds: number },
): Promise<string> {
  const request = {
    method: "POST",
    path: `/v1/links/${encodeName(name)}`,
    json: { expiresInSeconds: seconds },
    signal,
  };
  return (await connection.requestJson<LinkJson>(request, { url: "string" })).url;
}

/** When a link expires, in milliseconds since the epoch. That is earlier than requested if its key expires first. */
export function linkExpiryMs(link: string): number {
  const query = new URL(link).searchParams;
  const signedAt = String(query.get("X-Amz-Date")).replace(/^(....)(..)(..T..)(..)/, "$1-$2-$3:$4:");
  return Date.parse(signedAt) + 1000 * Number(query.get("X-Amz-Expires"));
}

/** Percent-encodes all but letters, digits and `-._~`, as signatures require. */
function escaped(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}
