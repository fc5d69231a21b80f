/** The calls of MinIO's admin API in the access sequences, and the policy documents that they carry. */

import { systemRandom } from "../../../node/base/random-source.ts";
import { Envelopes } from "../../../node/s3-format/admin/envelope.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { adminPath } from "../requests.ts";
import type { Credentials, Request } from "../server.ts";
import type { Action, Effect, Rights } from "./accounts.ts";
import { type Context, type Operation, ownerOnly } from "./operation.ts";

export function admin(method: string, call: string, json?: object): Request {
  return { api: "s3", method, path: adminPath + call, ...(json && { body: JSON.stringify(json) }) };
}

export async function encrypted(method: string, call: string, json: object, as: Credentials): Promise<Request> {
  const envelopes = new Envelopes({ clock: new ManualClock(), random: systemRandom });
  return { ...admin(method, call), body: await envelopes.seal(Buffer.from(JSON.stringify(json)), as) };
}

/** A policy counts as written, so each of the eight actions takes several of Amazon's. */
const policyActions: Readonly<Partial<Record<Action, readonly string[]>>> = {
  list: ["ListBucket", "ListBucketVersions", "ListBucketMultipartUploads"],
  get: ["GetObject*"],
  put: ["PutObject", "PutObject*Tagging", "DeleteObject*Tagging", "AbortMultipartUpload", "ListMultipartUploadParts"],
  delete: ["DeleteObject", "DeleteObjectVersion"],
  lock: ["PutObjectRetention", "PutObjectLegalHold", "BypassGovernanceRetention"],
  bucket: [
    "CreateBucket",
    "DeleteBucket",
    "PutBucketTagging",
    "PutBucketCors",
    "PutBucketLogging",
    "PutBucketNotification",
    "PutBucketRequestPayment",
    "PutAccelerateConfiguration",
    "PutReplicationConfiguration",
  ],
  configure: [
    "GetBucket*",
    "Get*Configuration",
    "PutBucketVersioning",
    "PutLifecycleConfiguration",
    "PutEncryptionConfiguration",
    "PutBucketObjectLockConfiguration",
    "PutBucketPolicy",
    "DeleteBucketPolicy",
    "*BucketWebsite",
    "PutBucketPublicAccessBlock",
    "PutBucketOwnershipControls",
    "Put*Acl",
  ],
};

const effectStatements: Readonly<Record<Effect, object>> = {
  destroy: { Action: "s3:DeleteObjectVersion" },
  retag: { Action: ["s3:PutObject*Tagging", "s3:DeleteObject*Tagging"] },
  createBucket: { Action: "s3:CreateBucket" },
  publish: { Action: "s3:PutObject*", Condition: { StringEquals: { "s3:x-amz-acl": "public-read" } } },
};

const isInBucket = (prefix: string) => /\/./.test(prefix);

/**
 * Keeps what a policy can say. It has no action for `add`, and sets up only whole buckets. `DeleteBucket` also removes
 * a bucket's configuration, and that can lock files.
 */
export function expressible(rights: Rights): Rights {
  return rights
    .map(({ actions, ...right }) => {
      const setsUp = !isInBucket(right.prefix) && !right.isDenied;
      const kept = new Set(actions.filter((each) => each !== "add" && (setsUp || !/bucket|configure/.test(each))));
      if (kept.has("bucket")) kept.add("configure");
      if (kept.has("configure")) kept.add("lock");
      return { ...right, actions: [...kept] };
    })
    .filter(({ actions }) => actions.length > 0);
}

/** With a `user`, it is a bucket policy. */
export function policyDocument(rights: Rights, user?: string): object {
  const Statement = rights.flatMap(({ prefix, actions, isDenied, effect, group }) => {
    const common = {
      Effect: isDenied ? "Deny" : "Allow",
      Principal: user && { AWS: `arn:aws:iam:::user/${user}` },
      Resource: `arn:aws:s3:::${prefix}*`,
      Condition: group === undefined ? undefined : { "ForAnyValue:StringEquals": { "jwt:groups": group } },
    };
    const ofActions = actions.map((action) => {
      const statement = { ...common, Action: policyActions[action]?.map((name) => `s3:${name}`) };
      if (action !== "list" || !isInBucket(prefix)) return statement;
      const [bucket, ...rest] = prefix.split("/");
      const Condition = { ...common.Condition, StringLike: { "s3:prefix": `${rest.join("/")}*` } };
      return { ...statement, Resource: `arn:aws:s3:::${bucket}`, Condition };
    });
    return [...ofActions, ...(effect === undefined ? [] : [{ ...common, ...effectStatements[effect] }])];
  });
  return { Version: "2012-10-17", Statement };
}

const refused = (request: Operation["request"]): Operation => ({ request, rule: ownerOnly, isForOwner: true });
const plain = (method: string, call: string, json?: object) =>
  refused(({ otherUser, credentials }) =>
    admin(method, call.replace("OTHER", otherUser).replace("SELF", credentials.clientId), json),
  );
const sealed = (method: string, call: string, json: (context: Context) => object) =>
  refused((context) => encrypted(method, call, json(context), context.credentials));
const attachment = ({ credentials }: Context) => ({ user: credentials.clientId, policies: ["readwrite"] });

export const adminOperations = {
  adminInfo: plain("GET", "info"),
  adminTrace: plain("GET", "trace?s3=true"),
  adminUsage: plain("GET", "datausageinfo"),
  adminQuota: refused(({ bucket }) => admin("GET", `get-bucket-quota?bucket=${bucket}`)),
  adminSetQuota: refused(({ bucket }) => admin("PUT", `set-bucket-quota?bucket=${bucket}`, { size: 1e9 })),
  adminAddUser: sealed("PUT", "add-user?accessKey=eve", () => ({ secretKey: "a password" })),
  adminUser: plain("GET", "user-info?accessKey=OTHER"),
  adminUsers: plain("GET", "list-users"),
  adminDisable: plain("PUT", "set-user-status?accessKey=OTHER&status=disabled"),
  adminRemoveUser: plain("DELETE", "remove-user?accessKey=OTHER"),
  adminSetPolicy: plain("PUT", "add-canned-policy?name=first", policyDocument([{ prefix: "", actions: ["get"] }])),
  adminPolicy: plain("GET", "info-canned-policy?name=readonly"),
  adminPolicies: plain("GET", "list-canned-policies"),
  adminRemovePolicy: plain("DELETE", "remove-canned-policy?name=first"),
  adminAttach: sealed("POST", "idp/builtin/policy/attach", attachment),
  adminDetach: sealed("POST", "idp/builtin/policy/detach", attachment),
  adminSetPolicies: plain("PUT", "set-user-or-group-policy?isGroup=false&userOrGroup=SELF&policyName=readwrite"),
  adminJoinGroup: plain("PUT", "update-group-members", { group: "team", members: ["ann", "bob"] }),
  adminGroup: plain("GET", "group?group=team"),
  adminGroups: plain("GET", "groups"),
  adminEnableGroup: plain("PUT", "set-group-status?group=team&status=enabled"),
  adminAddAccount: sealed("PUT", "add-service-account", ({ otherUser }) => ({ targetUser: otherUser })),
  adminAccount: plain("GET", "info-service-account?accessKey=OTHER-bot"),
  adminAccounts: plain("GET", "list-service-accounts?user=OTHER"),
  adminEditAccount: sealed("POST", "update-service-account?accessKey=ann-bot", () => ({ newStatus: "on" })),
  adminKey: plain("GET", "info-access-key?accessKey=OTHER-bot"),
  adminKeys: plain("GET", "list-access-keys-bulk?listType=all&users=OTHER"),
  adminRevokeTokens: plain("POST", "revoke-tokens/builtin?fullRevoke=true&user=OTHER"),
  adminEntities: plain("GET", "idp/builtin/policy-entities"),
  adminRemoveAccount: plain("DELETE", "delete-service-account?accessKey=OTHER-bot"),
} satisfies Record<string, Operation>;
