/** Asks the server why a target is public. A bucket's policy is only one of the possible reasons. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import { s3Codecs } from "../../node/server/server.ts";
import type { Target } from "./aliases.ts";
import { type Call, ignoring, McError } from "./command.ts";
import { readXml } from "./requests.ts";

export interface Exposure {
  readonly cause: string;
  readonly name: string;
}

/** Undefined if the key may not ask. */
export async function readExposures(call: Call, target: Target): Promise<readonly Exposure[] | undefined> {
  const query = { policyStatus: "", "x-deposito-prefix": target.key };
  const root = await readXml(call, { ...target, key: "" }, query).catch(ignoring("AccessDenied"));
  const { childrenOf, textOf } = await s3Codecs();
  if (root === undefined) return undefined;
  return childrenOf(root, "Exposure").map((each) => ({
    cause: textOf(each, "Cause") ?? "",
    name: decodeURIComponent(textOf(each, "Name") ?? ""),
  }));
}

export function isOnlyPolicy({ bucket }: Target, exposures: readonly Exposure[]): boolean {
  return exposures.every((exposure) => reasonOf(exposure, bucket) === undefined);
}

/** @throws {McError} if the target is public for a reason that no change of the policy removes */
export function requireOnlyPolicy(operand: string, { bucket }: Target, exposures: readonly Exposure[]): void {
  const reasons = exposures.flatMap((exposure) => reasonOf(exposure, bucket) ?? []);
  if (reasons.length > 0) throw new McError(`the policy does not make \`${operand}\` private: ${reasons.join("; ")}`);
}

function reasonOf({ cause, name }: Exposure, bucket: string): string | undefined {
  const unpublish = `run deposito unpublish ${shellQuote(cause === "folder" ? name : `${bucket}/`)}`;
  const reasons: Readonly<Record<string, string>> = {
    folder: `\`${name}\` is published: ${unpublish}`,
    "bucket-acl": `the bucket's ACL lets everybody list it: ${unpublish}`,
    "object-acl": `\`${name}\` is public by an object's ACL, and other objects may be: ${unpublish}`,
    unchecked: `objects may have public ACLs, and there are too many to check: ${unpublish}`,
  };
  return reasons[cause];
}
