/** HTTP routes with which administrators manage the policies of buckets. */

import { pageQuery } from "../../../../../client/wire/list-page.ts";
import { bucketPolicy, bucketPolicyContent, bucketPolicyList } from "../../../../../client/wire/policy.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { Folder } from "../../../../catalog/folders/folder.ts";
import { parsePublicName } from "../../../../catalog/tables/publications.ts";
import type { PolicyChange } from "../../../../service/policy/policy-change.ts";
import type { Consent } from "../../../../service/request/consent.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { Service } from "../../../../service/service.ts";
import { hasPolicy, policyOfBucket, withPublicName } from "../../../bucket-policy.ts";
import type { ApiOptions } from "../../../options.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { type ClientCall, clientRoute } from "../../declare-route.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { restOfPath } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { findBucket, parseBucketName } from "../files/buckets.ts";
import { documentIn } from "./documents.ts";
import { contextOf, requirePolicyManager } from "./policies.ts";

const path = "/v1/bucket-policies";
const bucketParameter = restOfPath(bucketPolicy.shape.bucket, (bucket) => ({ bucket }));

export function bucketPolicyRoutes({ service, config }: ApiOptions): readonly Route[] {
  const set = async (
    call: ClientCall & { readonly bucket: string; readonly consent?: Consent },
    document: string | undefined,
  ) => {
    const { grant, bucket, consent = "all" } = call;
    const change = await checkBucketPolicy(service, grant, bucket, document);
    if (change !== undefined)
      await service.publications.set(grant, `${bucket}/`, change, { ...contextOf(call, document), consent });
  };
  return [
    clientRoute("listBucketPolicies", "get", path, ["s3:GetBucketPolicy"])
      .describe("List the buckets that have a policy, by name")
      .problems("forbidden")
      .query(pageQuery)
      .longJson("The policies", bucketPolicyList, async ({ grant, query }) => {
        const { entries, next } = await service.policies.bucketPage(grant, query, (row) => {
          const bucket = row.prefix.slice(0, -1);
          const document = policyOfBucket(bucket, row);
          return document === undefined ? undefined : { bucket, document };
        });
        return { policies: jsonArray(entries, (entry) => entry), next };
      }),
    clientRoute("readBucketPolicy", "get", `${path}/{name}`, ["s3:GetBucketPolicy"])
      .describe("Get a bucket's policy")
      .problems("invalid-name", "bucket-not-found")
      .guard(requirePolicyManager)
      .parameter(bucketParameter)
      .json(200, "The policy", bucketPolicy, async ({ grant, bucket }) => ({
        bucket,
        document: policyOfBucket(bucket, await readBucketRow(service, grant, bucket)) ?? null,
      })),
    clientRoute("setBucketPolicy", "put", `${path}/{name}`, ["s3:PutBucketPolicy"])
      .describe("Replace a bucket's policy. An `Allow` for everyone publishes the bucket")
      .problems(
        "invalid-name",
        "invalid-header",
        "bucket-not-found",
        "name-taken",
        "limit-reached",
        "precondition-failed",
      )
      .guard(requirePolicyManager)
      .parameter(bucketParameter)
      .headers(idempotencyHeader)
      .consent()
      .body(bucketPolicyContent, config.limits)
      .empty("The policy is in force", (call) => set(call, documentIn(call.body))),
    clientRoute("removeBucketPolicy", "delete", `${path}/{name}`, ["s3:DeleteBucketPolicy"])
      .describe("Remove a bucket's policy, if it has one")
      .problems("invalid-name", "invalid-header", "bucket-not-found", "precondition-failed")
      .guard(requirePolicyManager)
      .parameter(bucketParameter)
      .headers(idempotencyHeader)
      .empty("The bucket has no policy", (call) => set(call, undefined)),
  ];
}

/** @throws {DepositoError} `invalid-name`, `bucket-not-found` */
export async function readBucketRow(service: Service, grant: Grant, bucket: string): Promise<Folder | undefined> {
  // A `Deny` for everyone must not keep an administrator from repairing the policy.
  await findBucket(service, grant.ofClient(), parseBucketName(bucket));
  return service.buckets.row(grant, `${bucket}/`);
}

/** Returns the change that stores the document, or that removes the policy. Undefined if there is nothing to remove. */
export async function checkBucketPolicy(
  service: Service,
  grant: Grant,
  bucket: string,
  document: string | undefined,
): Promise<PolicyChange | undefined> {
  const row = await readBucketRow(service, grant, bucket);
  if (document === undefined && row?.policy === undefined && !hasPolicy(row?.publication)) return undefined;
  const change = service.publications.policyChange(grant, bucket, document);
  if (change.reads !== null && service.buckets.settings(grant, `${bucket}/`).blocks?.includes("BlockPublicPolicy"))
    throw new DepositoError(
      "forbidden",
      "this bucket's S3 public access block forbids a public policy: delete the block first",
    );
  return withPublicName(row, change, () => {
    const name = parsePublicName(bucket);
    if (name === undefined) throw new DepositoError("invalid-name", `${bucket} cannot have a policy: rename it`);
    return name;
  });
}
