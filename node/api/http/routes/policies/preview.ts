/** The HTTP route for the dry run of a change of a policy. It runs the checks of the real change. */

import { type PolicyDraft, type PolicyPreview, policyDraft, policyPreview } from "../../../../../client/wire/policy.ts";
import { DepositoError, hasCode } from "../../../../base/errors.ts";
import { reachOfBucketPolicy } from "../../../../service/access/policy-reach.ts";
import { foldersOfDocument } from "../../../../service/policy/folder-policy.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { Service } from "../../../../service/service.ts";
import { policyOfBucket } from "../../../bucket-policy.ts";
import type { ApiOptions } from "../../../options.ts";
import { clientRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";
import { checkBucketPolicy, readBucketRow } from "./bucket-policies.ts";
import { documentIn, errorJson } from "./documents.ts";
import { requirePolicyManager } from "./policies.ts";

const nobody = { users: [], groups: [], affectsAllKeys: false, becomesPublic: false };
const refusals = ["invalid-body", "limit-reached", "precondition-failed", "forbidden"] as const;

export function policyPreviewRoute({ service, config }: ApiOptions): Route {
  return clientRoute("previewPolicy", "post", "/v1/policy-preview", ["s3:GetBucketPolicy"])
    .describe("Check a policy, and say whom it would affect and what it would publish. Changes nothing")
    .problems("invalid-name", "bucket-not-found")
    .guard(requirePolicyManager)
    .body(policyDraft, config.limits)
    .json(200, "What the change would do, or why it would be refused", policyPreview, ({ grant, body }) => {
      const { name, bucket, folders } = body;
      if (name !== undefined && bucket === undefined) return previewNamed(service, grant, name, body);
      if (bucket !== undefined && (name ?? folders) === undefined) return previewBucket(service, grant, bucket, body);
      throw new DepositoError("invalid-body", "give either name or bucket. A bucket's policy takes no folders");
    });
}

async function previewNamed(service: Service, grant: Grant, name: string, draft: PolicyDraft): Promise<PolicyPreview> {
  return {
    ...nobody,
    current: (await service.policies.get(grant, name))?.document ?? null,
    ...(await service.policies.reach(grant, name)),
    ...(await checked(draft, async (document) => {
      await service.policies.check(grant, name, document);
      return { folders: document === undefined ? undefined : foldersOfDocument(document) };
    })),
  };
}

async function previewBucket(
  service: Service,
  grant: Grant,
  bucket: string,
  draft: PolicyDraft,
): Promise<PolicyPreview> {
  const row = await readBucketRow(service, grant, bucket);
  const before = policyOfBucket(bucket, row);
  const isOtherwisePublic = service.buckets
    .publications(grant.ofClient(), `${bucket}/`)
    .some((each) => each.name !== row?.publication?.name || each.isListedByAcl === true || each.readsMarked === true);
  return {
    ...nobody,
    current: before ?? null,
    ...(await checked(draft, async (after) => {
      await checkBucketPolicy(service, grant, bucket, after);
      return reachOfBucketPolicy(grant.clientId, bucket, { before, after }, isOtherwisePublic);
    })),
  };
}

/** Passes the draft's document to `check`, or undefined for a removal. Turns a refusal into `error`. */
async function checked<Result>(draft: PolicyDraft, check: (document: string | undefined) => Promise<Result>) {
  try {
    const document = (draft.document ?? draft.folders) === undefined ? undefined : documentIn(draft);
    return { document, ...(await check(document)) };
  } catch (error) {
    if (!(error instanceof DepositoError && refusals.some((code) => hasCode(error, code)))) throw error;
    return { error: errorJson(error, draft.document) };
  }
}
