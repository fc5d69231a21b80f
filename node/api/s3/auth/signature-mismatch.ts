/** Explains a signature that does not match. A proxy that changes the request breaks it just as a wrong secret does. */

import { S3Error } from "../../../s3-format/errors.ts";
import { forwardHostAdvice, type ProxiedRequest, seemsToHaveLostHost } from "../../proxy-signs.ts";

/**
 * The signature was made with the right secret, but for a slightly different request. It is refused, but it is no guess:
 * one signature still tests only one secret, with however many requests it is compared.
 */
export class AlteredRequest extends S3Error {
  /** For the log, so it quotes no text that the sender chose. */
  readonly reason: string;

  constructor(message: string, details: S3Error["details"], reason = message) {
    super("SignatureDoesNotMatch", message, details);
    this.reason = reason;
  }
}

/** A request whose signature does not match, in either version. */
interface Mismatch {
  readonly request: ProxiedRequest & { readonly method?: string | undefined };
  /** As it was sent. */
  readonly query: string;
  readonly signature: string;
  /** The texts that a client may have signed for the request with this query. Each begins with the method. */
  readonly textsOf: (query: string) => readonly string[];
  readonly isValid: (text: string, signature: string) => boolean;
}

const methods = ["GET", "HEAD", "PUT", "POST", "DELETE"];
/** Above any real link. Whoever knows a key's id can have the query canonicalized many times. */
const maxQuery = { length: 6144, parameters: 32 };

/** Recognizes a signature for another method, and a link that has gained parameters. Returns the explanation. */
export function findAlteration({ request, query, signature, textsOf, isValid }: Mismatch): string | undefined {
  if (query.length > maxQuery.length || query.split("&").length > maxQuery.parameters) return undefined;
  const { method = "", headers } = request;
  const signedMethodOf = (original: string, candidates: readonly string[]) => {
    const texts = textsOf(original).map((text) => text.slice(method.length));
    return candidates.find((each) => texts.some((text) => isValid(each + text, beforeQuestionMark(signature))));
  };
  const signedAs = signedMethodOf(
    query,
    methods.filter((each) => each !== method),
  );
  if (signedAs !== undefined) {
    const advice =
      signedAs === "HEAD" && method === "GET"
        ? "if a proxy changed it, turn that off (in nginx, proxy_cache_convert_head off)"
        : "each method needs its own signature";
    return `the request was signed as ${signedAs}, but arrived as ${method}: ${advice}`;
  }
  const isLink = headers.authorization === undefined;
  const likely = method === "HEAD" ? [method, "GET"] : [method];
  return isLink && originalQueries(query).some((original) => signedMethodOf(original, likely) !== undefined)
    ? "a parameter was added to the link after it was signed: use the link as it is, or sign it with the parameter"
    : undefined;
}

const usualInLinks = /^(?:x-|response-|(?:versionId|uploadId|partNumber)=)/i;

/** What a link's query may have been before parameters were added. Few, because each wrong signature tries them all. */
function originalQueries(query: string): readonly string[] {
  const pairs = beforeQuestionMark(query).split("&");
  const candidates = [
    pairs.slice(0, pairs.findIndex((pair) => /^(?:X-Amz-)?Signature=/.test(pair)) + 1),
    // Some SDKs put signed parameters after the signature.
    pairs.filter((pair) => usualInLinks.test(pair)),
    pairs.slice(0, -1),
  ];
  return [...new Set(candidates.map((kept) => kept.join("&")))].filter((original) => original !== query);
}

/** A program that appends `?t=1` to every URL makes it part of a link's last value. */
function beforeQuestionMark(text: string): string {
  return text.replace(/\?.*/s, "");
}

/** The error for a signature that covers `Host`. */
export function hostOrSecretMismatch(request: ProxiedRequest, details: S3Error["details"]): S3Error {
  const { host } = request.headers;
  const message = seemsToHaveLostHost(request)
    ? `the signature does not match, probably because a proxy has changed Host to ${host}: ${forwardHostAdvice}. If that is the host that you used, check the secret key`
    : `the signature does not match: check the secret key, and that no proxy changes Host or drops its port. Host is ${host} here`;
  return new S3Error("SignatureDoesNotMatch", message, details);
}

/** Why a sign-in failed, for the log. It quotes nothing of the request. The response to HEAD has no body to say it. */
export function signInFailureOf(error: S3Error, request: ProxiedRequest): string {
  if (error instanceof AlteredRequest) return `${error.code}: ${error.reason}`;
  const blamesProxy = error.code === "SignatureDoesNotMatch" && "CanonicalRequest" in error.details;
  return blamesProxy && seemsToHaveLostHost(request)
    ? `${error.code}: a proxy has probably changed Host: ${forwardHostAdvice}`
    : error.code;
}
