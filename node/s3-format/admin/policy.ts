/** Checks a user's policy as MinIO's admin API carries it. */

import { z } from "zod";
import { hasCode } from "../../base/errors.ts";
import { parsePolicy } from "../../service/policy/parse-policy.ts";
import { AdminError } from "./errors.ts";

const blankPolicy = z.strictObject({ Version: z.literal("").optional(), Statement: z.null().optional() }).nullish();

/** Whether this is one of MinIO's ways to say that a service account has no policy of its own. */
export function isBlankPolicy(json: unknown): boolean {
  return blankPolicy.safeParse(json).success;
}

/** Checks a parsed policy, and returns it as text. @throws {AdminError} `XMinioMalformedIAMPolicy` */
export function readEmbeddedPolicy(json: unknown): string {
  try {
    parsePolicy(json, "user");
  } catch (error) {
    throw hasCode(error, "invalid-body") ? malformed(error.message) : error;
  }
  // Only now: the parser refuses JSON that is nested deeply enough to overflow the stack here.
  return JSON.stringify(json);
}

export function malformed(reason: string): AdminError {
  return new AdminError("XMinioMalformedIAMPolicy", `the policy was refused: ${reason}`);
}
