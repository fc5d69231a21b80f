/**
 * The bearer token of `mc admin prometheus generate`: a JSON Web Token (RFC 7519) whose subject is an access key, and
 * whose HMAC is made with that key's secret. No other kind of JWT is accepted, so no library is needed to choose one.
 */

import { createHmac, timingSafeEqual } from "node:crypto";
import { z } from "zod";
import { S3Error } from "../../../s3-format/errors.ts";
import { parseStrictJson } from "../../../s3-format/strict-json.ts";

const hashByAlgorithm = { HS256: "sha256", HS384: "sha384", HS512: "sha512" } as const;
const compactForm = /^([\w-]{1,256})\.([\w-]{1,2048})\.([\w-]{1,86})$/;
const headerSchema = z.object({ alg: z.enum(["HS256", "HS384", "HS512"]), crit: z.never().optional() });
const claimsSchema = z.object({
  iss: z.literal("prometheus"),
  sub: z.string().min(1).max(256),
  exp: z.number().optional(),
  nbf: z.number().optional(),
});

export const tokenAdvice = "mc admin prometheus generate ALIAS prints one";

export interface ScrapeToken {
  readonly accessKey: string;
  /** @throws {S3Error} `SignatureDoesNotMatch` */
  readonly verify: (secret: string) => void;
  /** Whether the token has begun and not expired. That means something only once it is verified. */
  readonly isCurrent: (nowMs: number) => boolean;
}

/** @throws {S3Error} `SignatureDoesNotMatch`, so that it counts as a failed sign-in */
export function parseScrapeToken(token: string): ScrapeToken {
  const [, header = "", claims = "", signature = ""] = compactForm.exec(token) ?? [];
  const { alg } = decode(headerSchema, header);
  const { sub, exp = Infinity, nbf = 0 } = decode(claimsSchema, claims);
  return {
    accessKey: sub,
    verify(secret) {
      const right = createHmac(hashByAlgorithm[alg], secret).update(`${header}.${claims}`).digest("base64url");
      if (right.length === signature.length && timingSafeEqual(Buffer.from(right), Buffer.from(signature))) return;
      throw new S3Error("SignatureDoesNotMatch", `the token was not made with this key's secret: ${tokenAdvice}`, {
        AWSAccessKeyId: sub,
      });
    },
    isCurrent: (nowMs) => nbf * 1000 <= nowMs && nowMs < exp * 1000,
  };
}

function decode<Value>(schema: z.ZodType<Value>, part: string): Value {
  const { data } = schema.safeParse(parseStrictJson(Buffer.from(part, "base64url").toString(), malformed));
  if (data === undefined) throw malformed();
  return data;
}

function malformed(): S3Error {
  return new S3Error("SignatureDoesNotMatch", `the bearer token is not a token for Prometheus: ${tokenAdvice}`);
}
