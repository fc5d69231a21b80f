import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { parseDictionary } from "structured-headers";
import { DepositoError } from "../../base/errors.ts";
import { parseSha256, type Sha256 } from "../../base/ids.ts";

/** Of a body that is sent whole and without a coding both say the same. */
type DigestField = "Repr-Digest" | "Content-Digest" | "Digest";
const member = /(?:^|,)[ \t]*([a-z\d*_.-]+)[ \t]*=[ \t]*:([^:]*):/g;

/** What a request says of its body. */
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
 * The sha-256 of a digest field (RFC 9530); undefined when the field is missing or has other algorithms only.
 * @throws {DepositoError} `invalid-header`: not a dictionary, not 32 bytes, or two different digests.
 */
export function parseReprDigest(value: string | undefined, field: DigestField = "Repr-Digest"): Sha256 | undefined {
  if (value === undefined) return undefined;
  const digest = parseDigests(value, field).find(({ algorithm }) => algorithm === "sha-256")?.value;
  return digest && parseSha256(digest.toString("hex"));
}

/**
 * All digests that a request states of its body, to be checked. @throws {DepositoError} `invalid-header`: malformed, or one that
 * nothing here would check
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

/** The same bytes, the last of them only once all digests were found right. @throws {DepositoError} `digest-mismatch` */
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
      throw new DepositoError("digest-mismatch", `${field}: the body does not have this ${algorithm}`);
  if (heldBack !== undefined) yield heldBack;
}

/** The field for bytes with this digest. */
export function formatReprDigest(sha256: Sha256): string {
  return `sha-256=:${Buffer.from(sha256, "hex").toString("base64")}:`;
}

function parseDigests(given: string | readonly string[] | undefined, field: DigestField): readonly DeclaredDigest[] {
  if (given === undefined) return [];
  const text = String(given);
  const declared = [...parseDigestDictionary(text, field)];
  const supported = declared.filter(([algorithm]) => hashes.has(algorithm));
  // A client that states several leaves the choice to the server.
  if (supported.length === 0)
    throw new DepositoError("invalid-header", `${field} must state a digest that is checked here, such as sha-256`);
  return supported.map(([algorithm, [digest]]) => {
    // A structured dictionary lets the last of equal keys win; here that would hide a contradiction.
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

/** The older field has the same without colons, and in capitals (RFC 3230): `SHA-256=<base64>`. */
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
