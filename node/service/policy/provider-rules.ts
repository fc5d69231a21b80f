/** What a node's configuration says about the rights of people from an identity provider. */

import { hash } from "node:crypto";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type AccessKey, readRootKey } from "../../catalog/tables/access-keys.ts";
import { isPolicyName, readPolicyRights } from "../../catalog/tables/policies.ts";

/** A part of the configuration's `openid`. */
export interface ProviderRules {
  readonly configUrl: string;
  readonly clientId: string;
  readonly claimName?: string | undefined;
  readonly rolePolicy?: readonly string[] | undefined;
}

/** The claim that names a person's policies. Undefined if everybody gets the role's. */
export function policyClaimOf({ claimName = "policy", rolePolicy }: ProviderRules): string | undefined {
  return rolePolicy === undefined ? claimName : undefined;
}

/**
 * Identifies the provider, application and claim that assign a person's policies. Rows store this text, so its form is
 * fixed.
 */
export function authorityOf(openid: ProviderRules): string {
  return JSON.stringify([openid.configUrl, openid.clientId, policyClaimOf(openid) ?? null]);
}

/** Equal on nodes that give people the same rights. Empty without a provider. */
export function providerDigestOf(openid: ProviderRules | undefined): string {
  if (openid === undefined) return "";
  return hash("sha256", JSON.stringify([authorityOf(openid), openid.rolePolicy?.toSorted()]), "base64url").slice(0, 8);
}

/**
 * Returns an explanation if the role names a policy that does not exist. People from the provider then have no rights
 * at all, because the missing policy might have contained a `Deny`.
 */
export function roleFailure(view: CatalogView, openid: ProviderRules | undefined): string | undefined {
  const clientId = openid?.rolePolicy && readRootKey(view)?.clientId;
  if (clientId === undefined) return undefined;
  const missing = openid?.rolePolicy?.find((name) => !isPolicyName(name) || !readPolicyRights(view, clientId, name));
  return missing && `ROLE_POLICY names the policy ${missing}, which does not exist: create it, or correct the setting`;
}

/** Why the configuration leaves this person no right at all, if it does. */
export function withdrawalOf(
  view: CatalogView,
  { authority }: AccessKey,
  openid: ProviderRules | undefined,
): string | undefined {
  if (openid === undefined) return "this node has no identity provider";
  if (authority !== undefined && authority !== authorityOf(openid))
    return "the provider's settings have changed: sign in again";
  return roleFailure(view, openid);
}
