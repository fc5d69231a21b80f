/** STS's AssumeRoleWithWebIdentity: exchanges a token of the identity provider for a temporary key. It is not signed. */

import { hash } from "node:crypto";
import { hasCode } from "../../../base/errors.ts";
import { type Identity, type IdentityProvider, isExpiredToken } from "../../identity/identity-provider.ts";
import { arnOf, expiryOf, issueCredentials, type StsAction, type StsCall } from "./call.ts";
import { StsError } from "./errors.ts";

/** The provider cannot end a key, so it lives shorter than one of AssumeRole. MinIO's libraries ask for no more. */
const maxSeconds = 7 * 24 * 3600;

export const assumeRoleWithWebIdentity: StsAction = {
  parameters: ["WebIdentityToken", "WebIdentityAccessToken", "DurationSeconds", "Policy", "RoleArn", "RoleSessionName"],
  async run(call) {
    const { identity: provider, service } = call.options;
    if (provider === undefined)
      throw new StsError("InvalidAction", "this store has no identity provider: set DEPOSITO_OPENID_CONFIG_URL");
    const expiresAtMs = expiryOf(call, maxSeconds);
    const identity = await verifiedIdentity(provider, call);
    const { clientId, rolePolicy } = provider.settings;
    const role = call.parameters.get("RoleArn")?.split("/").at(-1) ?? "";
    // The name that MinIO gives the role, which programs already have in their settings.
    const ownRole = hash("sha1", clientId, "base64url");
    if (rolePolicy !== undefined && role !== ownRole)
      throw new StsError("InvalidParameterValue", `send RoleArn=arn:minio:iam:::role/${ownRole}`);
    const grant = await service.users.signInExternal({ ...identity, untilMs: expiresAtMs });
    const limits = service.users.limitsOfSignIn(grant, identity);
    // SDKs insist on a role, so programs send any. One that names a policy must not get more than that policy.
    const isRole = rolePolicy === undefined && service.policies.exists(grant, role);
    if (isRole && limits.policyNames.some((name) => name !== role))
      throw new StsError(
        "InvalidParameterValue",
        `RoleArn names the policy ${role}, but the token's claim decides the policies: send another role, and narrow the key with Policy`,
      );
    return {
      Credentials: await issueCredentials(call, grant, expiresAtMs, isRole ? { ...limits, isRole } : limits),
      SubjectFromWebIdentityToken: identity.subject,
      AssumedRoleUser: { Arn: arnOf(grant), AssumedRoleId: grant.publicId },
      Provider: identity.issuer,
      Audience: clientId,
    };
  },
};

async function verifiedIdentity(provider: IdentityProvider, { parameters }: StsCall): Promise<Identity> {
  // SDKs send a token file as it is, with its final newline.
  const token = parameters.get("WebIdentityToken")?.trim();
  if (!token) throw new StsError("MissingParameter", "send the provider's token in WebIdentityToken");
  try {
    return await provider.verify(token, parameters.get("WebIdentityAccessToken") || undefined);
  } catch (error) {
    // The caller is unknown, and the reason names internal addresses.
    if (hasCode(error, "provider-unusable"))
      throw new StsError(
        "IDPCommunicationError",
        "the identity provider cannot be used: try again, or ask the operator",
      );
    if (!hasCode(error, "unauthenticated")) throw error;
    throw new StsError(isExpiredToken(error) ? "ExpiredTokenException" : "InvalidIdentityToken", error.message);
  }
}
