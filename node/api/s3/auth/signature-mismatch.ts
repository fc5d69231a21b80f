/** Explains a signature that does not match. A proxy that changes the request breaks it just as a wrong secret does. */

import { S3Error } from "../../../s3-format/errors.ts";
import { forwardHostAdvice, type ProxiedRequest, seemsToHaveLostHost } from "../../proxy-signs.ts";

/** The signature is right for HEAD, but the request arrived as GET. It is refused, but it is no guess at the secret. */
export class HeadSentAsGet extends S3Error {
  constructor(details: S3Error["details"]) {
    super(
      "SignatureDoesNotMatch",
      "the request was signed as HEAD, but arrived as GET: if a proxy changed it, turn that off (in nginx, proxy_cache_convert_head off)",
      details,
    );
  }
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
  if (error instanceof HeadSentAsGet) return `${error.code}: ${error.message}`;
  const blamesProxy = error.code === "SignatureDoesNotMatch" && "CanonicalRequest" in error.details;
  return blamesProxy && seemsToHaveLostHost(request)
    ? `${error.code}: a proxy has probably changed Host: ${forwardHostAdvice}`
    : error.code;
}
