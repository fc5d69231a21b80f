/** The requests and responses of `/v1/policies`, `/v1/bucket-policies` and `/v1/policy-preview`. */

import { z } from "zod";
import { maxNamesInPage, nextPage } from "./list-page.ts";
import { right, rightExceptions, rights } from "./right.ts";

const maxFolders = 100;

const name = z.string().meta({ description: "Without commas, and without a space at either end", example: "family" });
const bucket = z.string().meta({ description: "The name of a bucket", example: "photos" });
const document = z.string().meta({ description: "An IAM policy, as JSON text" });
const names = z.array(z.string()).readonly();

const policyFolders = z
  .strictObject({
    rights: z.array(right).max(maxFolders).readonly().meta({
      description:
        "Each prefix ends in `/`, and has no `*`, `?` or `${`. `add` needs `put`, because a policy has one action for both",
    }),
    denied: z.array(z.string()).max(maxFolders).readonly().meta({
      description: "The folders without any access, whatever other rights and policies allow",
    }),
  })
  .meta({ id: "PolicyFolders" });
export type PolicyFolders = z.infer<typeof policyFolders>;

const folders = policyFolders.optional().meta({ description: "Set if the document says exactly this" });

export const policy = z
  .object({
    name,
    document,
    folders,
    rights: rights.meta({ description: "Where the policy allows something" }),
    exceptions: rightExceptions,
    builtIn: z.boolean(),
    translated: z.boolean().meta({ description: "If true, `rights` decide access in place of the document" }),
    users: names.meta({ description: "The users to whom the policy is attached directly" }),
    groups: names.meta({ description: "The groups to which the policy is attached" }),
    hasMoreHolders: z
      .boolean()
      .optional()
      .meta({
        description: `True if \`users\` or \`groups\` has only the first ${maxNamesInPage} names. Set only with \`limit\``,
      }),
  })
  .meta({ id: "Policy" });
export type Policy = z.infer<typeof policy>;

/** The response to `GET /v1/policies`. */
export const policyList = z.object({ policies: z.array(policy), next: nextPage }).meta({ id: "Policies" });
export type PolicyList = z.infer<typeof policyList>;

/** The body of `PUT /v1/policies/{name}`. */
export const policyContent = z
  .strictObject({ document: document.optional(), folders: policyFolders.optional() })
  .meta({ id: "PolicyContent", description: "Either `document` or `folders`" });
export type PolicyContent = z.infer<typeof policyContent>;

export const bucketPolicy = z
  .object({ bucket, document: document.nullable().meta({ description: "The policy in effect; null for none" }) })
  .meta({ id: "BucketPolicy" });
export type BucketPolicy = z.infer<typeof bucketPolicy>;

/** The response to `GET /v1/bucket-policies`. */
export const bucketPolicyList = z
  .object({ policies: z.array(bucketPolicy), next: nextPage })
  .meta({ id: "BucketPolicies" });
export type BucketPolicyList = z.infer<typeof bucketPolicyList>;

/** The body of `PUT /v1/bucket-policies/{name}`. */
export const bucketPolicyContent = z.strictObject({ document }).meta({ id: "BucketPolicyContent" });

/** The body of `POST /v1/policy-preview`. */
export const policyDraft = policyContent.extend({ name: name.optional(), bucket: bucket.optional() }).meta({
  id: "PolicyDraft",
  description: "Either `name` or `bucket`. A draft without `document` and `folders` removes the policy",
});
export type PolicyDraft = z.infer<typeof policyDraft>;

export const policyPreview = z
  .object({
    error: z
      .object({ message: z.string(), line: z.int().optional(), column: z.int().optional() })
      .optional()
      .meta({ description: "Why the change would be refused, and where in the given document, counting from 1" }),
    current: document.nullable().meta({ description: "The document that would be replaced; null for none" }),
    document: document.optional().meta({ description: "The new document" }),
    folders,
    users: names.meta({
      description:
        "The users who have the policy, also through a group, or whom the bucket's old or new policy names. Their service accounts are affected too",
    }),
    groups: names,
    affectsAllKeys: z.boolean().meta({
      description: "Whether the bucket's old or new policy has a `Deny` for everyone, which binds every user and key",
    }),
    becomesPublic: z.boolean().meta({
      description: "False if anonymous callers gain nothing. True if they gain an `Allow`, or lose a `Deny` beside one",
    }),
    public: z.object({ reads: names, lists: names, writes: names }).optional().meta({
      description:
        "The most that the new policy allows to everyone: patterns of names to read and to write, and prefixes to list, each with its bucket",
    }),
  })
  .meta({ id: "PolicyPreview" });
export type PolicyPreview = z.infer<typeof policyPreview>;
