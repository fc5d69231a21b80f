/** Looks up the key that signed a request or a form, and verifies the signature within the limit on guesses. */

import type { Request } from "express";
import { hasCode } from "../../../base/errors.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Service } from "../../../service/service.ts";
import { senderOf } from "../../admission/sender.ts";
import { isTemporaryKey } from "../../admission/session-tokens.ts";
import type { Exchange } from "../../exchange.ts";
import type { ApiOptions } from "../../options.ts";
import { AlteredRequest } from "./signature-mismatch.ts";

/** The key that a request names. `token` is its `X-Amz-Security-Token`. */
export interface NamedKey {
  readonly accessKey: string;
  readonly token: string | undefined;
}

export interface Verified<Result> {
  readonly grant: Grant;
  /** What the check of the signature returned. */
  readonly result: Result;
}

type Options = Pick<ApiOptions, "service" | "sessions" | "clock">;

/**
 * Like `verifySigner`, for a key that may be a temporary one.
 * @throws {S3Error} also `InvalidToken`, `ExpiredToken`
 */
export function verifyAnySigner<Result>(
  options: Options,
  { request, response }: Pick<Exchange, "request" | "response">,
  { accessKey, token }: NamedKey,
  verify: (secret: string) => Result,
): Promise<Verified<Result>> {
  return token !== undefined && isTemporaryKey(accessKey, token)
    ? verifyTemporaryKey(options, response, { accessKey, token }, verify)
    : verifySigner(options.service, request, accessKey, verify);
}

/** The secret is random, so guesses need no limit. */
async function verifyTemporaryKey<Result>(
  { service, sessions, clock }: Options,
  response: Exchange["response"],
  { accessKey, token }: NamedKey & { readonly token: string },
  verify: (secret: string) => Result,
): Promise<Verified<Result>> {
  const opened = await sessions?.openKey(accessKey, token);
  if (opened === undefined)
    throw new S3Error(
      "InvalidToken",
      "the token was not issued by this cluster for this key: get a new temporary key",
      {
        AWSAccessKeyId: accessKey,
      },
    );
  const { id, fingerprint, expiresAtMs, limits, secret } = opened;
  response.locals.tokenParent = id;
  const result = verify(secret);
  if (expiresAtMs <= clock.wallMs()) throw new S3Error("ExpiredToken", "the temporary key has expired: get a new one");
  const temporaryKey = { accessKeyId: accessKey, expiresAtMs };
  try {
    return { grant: await service.authenticate({ clientId: id, fingerprint, limits, temporaryKey }), result };
  } catch (error) {
    if (!hasCode(error, "unauthenticated")) throw error;
    throw new S3Error(
      "InvalidAccessKeyId",
      "this temporary key or link has been ended, with the sessions, the secret or the user that it came from: get a new one",
      { AWSAccessKeyId: accessKey },
    );
  }
}

/**
 * Passes the read barrier, and returns the key's grant with the result of `verify`, which throws if the signature does
 * not match the secret.
 * @throws {S3Error} `InvalidAccessKeyId`; {DepositoError} `too-many-requests`: the signature was not checked
 */
export async function verifySigner<Result>(
  service: Pick<Service, "signer" | "guesses">,
  request: Request,
  accessKey: string,
  verify: (secret: string) => Result,
): Promise<Verified<Result>> {
  const signer = await service.signer(accessKey);
  const check = () => {
    if (signer !== undefined) return { grant: signer.grant, result: verify(signer.secret) };
    throw new S3Error("InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records.", {
      AWSAccessKeyId: accessKey,
    });
  };
  const gate = service.guesses.gate(accessKey, signer?.grant.key, senderOf(request));
  if (gate === undefined) return check();
  let verified: ReturnType<typeof check> | undefined;
  let failure: unknown;
  gate.evaluate(() => {
    try {
      verified = check();
    } catch (error) {
      // It is no guess. Nor does it earn trust, because anyone who holds a link can send one.
      if (error instanceof AlteredRequest) throw error;
      failure = error;
    }
    return verified !== undefined;
  });
  if (verified === undefined) throw failure;
  return verified;
}
