/**
 * Translates a bucket policy of MinIO, which applies only to anonymous requests. Here it would also bind keys and give
 * rights to the users that it names, so it is changed to give everybody the rights that they had.
 */

import { maxPolicyBytes } from "../../catalog/model/limits.ts";
import { parseBucketPolicy } from "../../s3-format/bucket/bucket-policy.ts";
import { readBucketPolicy } from "../../service/policy/bucket-policy.ts";
import { changeOfPolicy, type PolicyChange } from "../../service/policy/policy-change.ts";
import type { ReportProblem } from "../problems.ts";
import { Refusal } from "./system-files.ts";

interface Written {
  readonly Effect: string;
  readonly Condition?: { readonly Null?: object };
}

/** Undefined if no statement is left. @throws {Refusal}, {S3Error} `MalformedPolicy` */
export function translateBucketPolicy(text: string, bucket: string, report: ReportProblem): PolicyChange | undefined {
  const translated = parse(text, bucket).isWholePolicy ? text : forAnonymous(text, bucket, report);
  if (translated === undefined) return undefined;
  parse(translated, bucket);
  const policy = readBucketPolicy(JSON.parse(translated), bucket);
  if (policy.statements.some(({ resources }) => resources.some((pattern) => pattern.includes("?"))))
    throw new Refusal("? in a Resource is one byte in MinIO and one character in deposito, so more would be public");
  return changeOfPolicy(policy, translated);
}

function parse(text: string, bucket: string): ReturnType<typeof parseBucketPolicy> {
  if (Buffer.byteLength(text) > maxPolicyBytes) throw new Refusal(`a policy can have at most ${maxPolicyBytes} bytes`);
  return parseBucketPolicy(text, bucket);
}

function forAnonymous(text: string, bucket: string, report: ReportProblem): string | undefined {
  const document: { readonly Statement: Written | readonly Written[] } = JSON.parse(text);
  const written = [document.Statement].flat();
  const Statement = readBucketPolicy(document, bucket).statements.flatMap(({ label, principals }, at) => {
    const reason =
      "it names users, on whom MinIO's bucket policies have no effect. It applies once you or a job put the policy again";
    if (principals.some((principal) => principal !== "*"))
      report({ kind: "principal", subject: `${label} of the policy of bucket ${bucket}`, reason });
    return principals.includes("*") ? written.slice(at, at + 1).map(withoutUsers) : [];
  });
  return Statement.length === 0 ? undefined : JSON.stringify({ ...document, Statement });
}

function withoutUsers(statement: Written): object {
  const { Effect, Condition } = statement;
  const unsigned = { Condition: { ...Condition, Null: { ...Condition?.Null, "aws:userid": "true" } } };
  return { ...statement, Principal: { AWS: ["*"] }, ...(Effect === "Deny" && unsigned) };
}
