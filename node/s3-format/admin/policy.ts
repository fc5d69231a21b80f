/** Checks a user's policy as MinIO's admin API carries it. */

import { hasCode } from "../../base/errors.ts";
import { parsePolicy } from "../../service/policy/parse-policy.ts";
import { AdminError } from "./errors.ts";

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
