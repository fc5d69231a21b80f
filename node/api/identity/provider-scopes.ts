/**
 * Chooses the scopes of a sign-in. A provider does not say which scope carries the claim with the policies, so MinIO
 * asks for all that it lists. But Keycloak also lists the scopes of other clients, and refuses the whole sign-in for one
 * of them. So a node first tries each custom scope in a sign-in that shows no page (OpenID Connect Core §3.1.2.1).
 */

import { asExpectedError } from "../../base/errors.ts";
import type { Documents } from "./provider-documents.ts";
import type { ProviderFetch } from "./provider-fetch.ts";

export interface ScopeSettings {
  readonly scopes?: readonly string[] | undefined;
  readonly claimName?: string | undefined;
  readonly rolePolicy?: readonly string[] | undefined;
}

/**
 * Providers define these scopes themselves, so they are never tried as custom scopes. Some of them grant more than a
 * sign-in needs, or change the claim `groups`.
 */
const builtInScopes = [
  /^(?:openid|profile|email|address|phone|offline|offline_access|device_sso|groups)$/,
  /^(?:roles|acr|basic|web-origins|microprofile-jwt|organization|service_account)$/, // Keycloak
  /^(?:api|sudo|admin_mode|read_\w+|write_\w+)$/, // GitLab
];
/** These claims need no custom scope. */
const standardClaims = ["sub", "name", "preferred_username", "email"];
const maxTriedScopes = 16;

type Metadata = Documents["metadata"];
/** Builds the URL of a new sign-in that asks for these scopes. */
type SignInUrl = (scopes: readonly string[]) => Promise<string>;

export class ProviderScopes {
  readonly #settings: ScopeSettings;
  readonly #fetch: ProviderFetch;
  /** The provider's verdict on each scope lasts as long as the discovery document that lists the scope. */
  readonly #verdicts = new WeakMap<Metadata, Map<string, boolean>>();

  constructor(settings: ScopeSettings, fetch: ProviderFetch) {
    this.#settings = settings;
    this.#fetch = fetch;
  }

  /** Returns the scopes to ask for besides `openid`. */
  async choose(metadata: Metadata, signInUrl: SignInUrl): Promise<readonly string[]> {
    const { scopes, claimName = "policy", rolePolicy } = this.#settings;
    const { scopes_supported: listed } = metadata;
    if (listed === undefined) return scopes ?? ["profile", "email"];
    // MinIO's guide for Keycloak lists `preferred_username` as a scope. It is a claim, and Keycloak refuses it as a
    // scope.
    if (scopes !== undefined) return scopes.filter((scope) => scope !== "preferred_username" || listed.includes(scope));
    const usual = ["profile", "email", claimName].filter((scope) => listed.includes(scope));
    if (rolePolicy !== undefined || [...usual, ...standardClaims].includes(claimName)) return usual;

    const custom = listed.filter((scope) => !builtInScopes.some((each) => each.test(scope))).slice(0, maxTriedScopes);
    const verdicts = this.#verdicts.get(metadata) ?? new Map<string, boolean>();
    this.#verdicts.set(metadata, verdicts);
    for (const scope of custom) {
      const verdict = verdicts.get(scope) ?? (await this.#isAccepted(new URL(await signInUrl([scope]))));
      // A missing verdict is not cached. One caller with a made-up redirect URI could otherwise disable the scope for
      // everybody.
      if (verdict === undefined) break;
      verdicts.set(scope, verdict);
    }
    return [...usual, ...custom.filter((scope) => verdicts.get(scope))];
  }

  /** Undefined unless the provider redirects to the callback with a verdict. */
  async #isAccepted(signIn: URL): Promise<boolean | undefined> {
    signIn.searchParams.set("prompt", "none");
    const response = await this.#fetch(signIn.href).catch((error: unknown) => void asExpectedError(error));
    const [address, query] = response?.headers.get("location")?.split("?") ?? [];
    if (address !== signIn.searchParams.get("redirect_uri")) return undefined;
    const error = new URLSearchParams(query).get("error");
    if (error === "server_error" || error === "temporarily_unavailable") return undefined;
    return error === null || /^(?:login|interaction|consent)_required$/.test(error);
  }
}
