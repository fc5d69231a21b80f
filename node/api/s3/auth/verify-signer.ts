/** Looks up the key that signed a request or a form, and verifies the signature within the limit on guesses. */

import type { Request } from "express";
import type { Grant } from "../../../service/request/grant.ts";
import type { Service } from "../../../service/service.ts";
import { senderOf } from "../../admission/sender.ts";
import { S3Error } from "../errors.ts";
import { HeadSentAsGet } from "./signature-mismatch.ts";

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
): Promise<{ readonly grant: Grant; readonly result: Result }> {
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
      failure = error;
    }
    return verified !== undefined || failure instanceof HeadSentAsGet;
  });
  if (verified === undefined) throw failure;
  return verified;
}
