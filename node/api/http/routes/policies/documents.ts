/** Reads the policy in a request, and finds the place of a mistake in it. */

import type { PolicyContent, PolicyPreview } from "../../../../../client/wire/policy.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { offsetIn, positionOf } from "../../../../base/json.ts";
import { maxPolicyBytes } from "../../../../catalog/model/limits.ts";
import { parseStrictJson, withoutByteOrderMark } from "../../../../s3-format/strict-json.ts";
import { checkFolders } from "../../../../service/access/user-input.ts";
import { documentOfFolders } from "../../../../service/policy/folder-policy.ts";
import { PolicyError } from "../../../../service/policy/parse-policy.ts";

/** Returns JSON of a permitted size, without repeated fields. @throws {DepositoError} `invalid-body` */
export function documentIn({ document, folders }: PolicyContent): string {
  if (folders?.rights.some(({ prefix }) => prefix === ""))
    throw new DepositoError("invalid-body", "the prefix of a right must not be empty: send / for all files");
  if (folders !== undefined && document === undefined) return documentOfFolders(checkFolders(folders));
  if (folders !== undefined || document === undefined)
    throw new DepositoError("invalid-body", "give either document or folders");
  if (Buffer.byteLength(document) > maxPolicyBytes || !document.isWellFormed())
    throw new DepositoError("invalid-body", `a policy must be text of at most ${maxPolicyBytes} bytes`);
  parseStrictJson(document, (reason, offset) => new PolicyError(`the policy: ${reason}`, { offset }));
  return withoutByteOrderMark(document);
}

export function errorJson(error: DepositoError, document: string | undefined): PolicyPreview["error"] {
  const { message } = error;
  if (!(error instanceof PolicyError) || document === undefined) return { message };
  const text = withoutByteOrderMark(document);
  const { offset, statement, word } = error.place;
  return { message, ...positionOf(text, offset ?? offsetIn(text, statement, word)) };
}
