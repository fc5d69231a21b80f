/**
 * Parses the checksum headers of a request (`Repr-Digest`, `Content-Digest`, `Digest` and `Content-MD5`), and verifies
 * the body against them as it streams in.
 */

import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { parseDictionary } from "structured-headers";
import { DepositoError } from "../../base/errors.ts";
import { parseSha256, type Sha256 } from "../../base/ids.ts";

/** These headers are equivalent for a body that is sent in full and without a content coding. */
type DigestField = "Repr-Digest" | "Content-Digest" | "Digest";
const member = /(?:^|,)[ \t]*([a-z\d*_.-]+)[ \t]*=[ \t]*:([^:]*):/g;

/** A digest that a request declares for its body. */
export interface DeclaredDigest {
  readonly field: DigestField | "Content-MD5";
  readonly algorithm: string;
  readonly value: Buffer;
}

/** The algorithms of RFC 9530 that are checked, with Node's names for them. */
const hashes: ReadonlyMap<string, string> = new Map([
  ["sha-512", "sha512"],
  ["sha-256", "sha256"],
  ["sha", "sha1"],
  ["md5", "md5"],
]);

/**
 * Returns the SHA-256 in a digest header (RFC 9530), or undefined if the header is absent or uses another supported
 * algorithm instead.
 * @throws {DepositoError} `invalid-header`: not a dictionary, no supported algorithm, a digest of the wrong length, or
 * two different digests for one algorithm.
 */
export function parseReprDigest(value: string | undefined, field: DigestField = "Repr-Digest"): Sha256 | undefined {
  if (value === undefined) return undefined;
  const digest = parseDigests(value, field).find(({ algorithm }) => algorithm === "sha-256")?.value;
  return digest && parseSha256(digest.toString("hex"));
}

/**
 * Returns all digests that a request declares for its body.
 * @throws {DepositoError} `invalid-header`: a header is malformed or has no supported algorithm
 */
export function declaredDigests(headers: IncomingHttpHeaders): readonly DeclaredDigest[] {
  const { "content-md5": md5, "content-digest": contentDigest, "repr-digest": reprDigest, digest } = headers;
  if (md5 === undefined && contentDigest === undefined && reprDigest === undefined && digest === undefined) return [];
  const digests = [
    ...parseDigests(contentDigest, "Content-Digest"),
    ...parseDigests(reprDigest, "Repr-Digest"),
    ...parseDigests(digest && normalizeLegacyDigest(String(digest)), "Digest"),
  ];
  if (md5 === undefined) return digests;
  const value = Buffer.from(String(md5), "base64");
  if (value.length !== 16 || value.toString("base64") !== md5)
    throw new DepositoError("invalid-header", "Content-MD5 must be the 16 bytes of an MD5 in Base64");
  return [...digests, { field: "Content-MD5", algorithm: "md5", value }];
}

/**
 * Passes the bytes through, holding back the last chunk until all digests are verified.
 * @throws {DepositoError} `digest-mismatch`
 */
export async function* verifyDigests(
  bytes: AsyncIterable<Uint8Array>,
  digests: readonly DeclaredDigest[],
): AsyncGenerator<Uint8Array, void, undefined> {
  const running = digests.map((declared) => ({ ...declared, hash: createHash(hashes.get(declared.algorithm) ?? "") }));
  let heldBack: Uint8Array | undefined;
  for await (const chunk of bytes) {
    for (const { hash } of running) hash.update(chunk);
    if (heldBack !== undefined) yield heldBack;
    heldBack = chunk;
  }
  for (const { field, algorithm, value, hash } of running)
    if (!hash.digest().equals(value))
      throw new DepositoError("digest-mismatch", `${field}: the body does not match this ${algorithm} digest`);
  if (heldBack !== undefined) yield heldBack;
}

export function formatReprDigest(sha256: Sha256): string {
  return `sha-256=:${Buffer.from(sha256, "hex").toString("base64")}:`;
}

function parseDigests(given: string | readonly string[] | undefined, field: DigestField): readonly DeclaredDigest[] {
  if (given === undefined) return [];
  const text = String(given);
  const declared = [...parseDigestDictionary(text, field)];
  const supported = declared.filter(([algorithm]) => hashes.has(algorithm));
  // If a client sends several algorithms, the server may choose among them.
  if (supported.length === 0)
    throw new DepositoError("invalid-header", `${field} must use a supported algorithm, such as sha-256`);
  return supported.map(([algorithm, [digest]]) => {
    // In a structured dictionary the last duplicate key wins, which would hide conflicting digests.
    const same = Array.from(text.matchAll(member)).filter(([, name]) => name === algorithm);
    if (new Set(same.map(([, , value]) => value)).size > 1)
      throw new DepositoError("invalid-header", `${field} states two different ${algorithm} digests`);
    const value = digest instanceof ArrayBuffer ? Buffer.from(digest) : Buffer.alloc(0);
    const sizeBytes = createHash(hashes.get(algorithm) ?? "").digest().length;
    if (value.length !== sizeBytes)
      throw new DepositoError(
        "invalid-header",
        `${field} must state ${algorithm} as ${sizeBytes} bytes: ${algorithm}=:<base64>:`,
      );
    return { field, algorithm, value };
  });
}

/** Converts the legacy `Digest` syntax (RFC 3230), `SHA-256=<base64>`, to the current one: lower case, with colons. */
function normalizeLegacyDigest(field: string): string {
  return field.replace(/([^=,\s]+)=([^,\s]*)/g, (_, algorithm: string, value: string) => {
    return `${algorithm.toLowerCase()}=:${value}:`;
  });
}

function parseDigestDictionary(value: string, field: DigestField): ReturnType<typeof parseDictionary> {
  try {
    return parseDictionary(value);
  } catch (cause) {
    throw new DepositoError("invalid-header", `${field} is not a dictionary of structured fields (RFC 9651)`, {
      cause,
    });
  }
}
