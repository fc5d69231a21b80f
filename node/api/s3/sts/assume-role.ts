/** The signed actions of STS: AssumeRole and GetCallerIdentity. */

import { accountOf } from "../../../service/policy/bucket-policy.ts";
import { arnOf, expiryOf, issueCredentials, type StsAction } from "./call.ts";
import { StsError } from "./errors.ts";

/** They have no effect, because `parsePolicy` refuses every condition key and variable that could read them. */
const sessionTags = ["Tags.member.N.Key", "Tags.member.N.Value", "TransitiveTagKeys.member.N"];

/**
 * There are no roles, but SDKs insist on `RoleArn`, so programs send any. One that names a policy narrows the key to it.
 * `ExternalId` is for a role's trust policy, and so has nothing to be checked against.
 */
export const assumeRole: StsAction = {
  parameters: ["DurationSeconds", "Policy", "RoleArn", "RoleSessionName", "ExternalId", ...sessionTags],
  async run(call) {
    const grant = await call.authenticate();
    const { key, temporaryKey } = grant;
    if (temporaryKey !== undefined || !(key === undefined || key.isUser || grant.isRoot))
      throw new StsError(
        "AccessDenied",
        "a service account, an access key or a temporary key cannot get temporary keys: sign as a user, or with the root key",
      );
    const [, role] = /:role\/(?:.*\/)?([^/]+)$/.exec((call.parameters.get("RoleArn") ?? "").slice(-2048)) ?? [];
    const isPolicy = role !== undefined && call.options.service.policies.exists(grant, role);
    const Credentials = await issueCredentials(
      call,
      grant,
      expiryOf(call),
      isPolicy ? { policyNames: [role] } : undefined,
    );
    return { Credentials, AssumedRoleUser: { Arn: arnOf(grant), AssumedRoleId: grant.publicId } };
  },
};

export const getCallerIdentity: StsAction = {
  parameters: [],
  async run({ authenticate }) {
    const grant = await authenticate();
    // Terraform takes the account from the ARN.
    const Account = accountOf(grant.clientId);
    return { Arn: arnOf(grant).replace(":::", `::${Account}:`), UserId: grant.publicId, Account };
  },
};
