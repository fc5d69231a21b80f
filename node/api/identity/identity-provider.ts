/**
 * The OpenID provider: verifies its tokens, and runs the authorization code flow with PKCE, state and nonce. Its
 * packages are loaded at the first use, so that a node without a provider does not pay for them.
 */

import type { JWTPayload } from "jose";
import type * as OpenidClient from "openid-client";
import type { Clock } from "../../base/clock.ts";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { type Documents, ProviderDocuments, type ProviderFailure } from "./provider-documents.ts";
import { createProviderFetch, type ProviderFetch, type ProviderOptions, providerUnusable } from "./provider-fetch.ts";
import { ProviderScopes, type ScopeSettings } from "./provider-scopes.ts";

/** The configuration's `openid`. */
export interface OpenidSettings extends ScopeSettings {
  readonly configUrl: string;
  readonly clientId: string;
  readonly clientSecret?: string | undefined;
  readonly displayName?: string | undefined;
  readonly redirectUri?: string | undefined;
  readonly claimUserinfo?: boolean | undefined;
}

/** Whom the provider vouches for. */
export interface Identity {
  readonly issuer: string;
  readonly subject: string;
  readonly claims: Readonly<Record<string, unknown>>;
  readonly policyNames: readonly string[];
}

/** The secrets of one sign-in, which only the browser that began it may present. */
export interface LoginChecks {
  readonly verifier: string;
  readonly state: string;
  readonly nonce: string;
}

interface Login {
  readonly url: string;
  readonly checks: LoginChecks;
}

/** What the library attaches to its error about a claim of an ID token. */
interface ClaimFailure {
  readonly claim?: string;
  readonly claims?: JWTPayload;
}

/**
 * Only asymmetric algorithms are accepted. With HMAC, anybody who knows the public key or the client secret could sign.
 */
const algorithms = ["RS", "PS", "ES"].flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`));
algorithms.push("EdDSA", "Ed25519");
const clockToleranceSeconds = 30;
/** Enough for hundreds of groups. */
const maxTokenLength = 64 * 1024;

/** Its methods throw `unauthenticated` for what they refuse, and `provider-unusable`. */
export class IdentityProvider {
  readonly settings: OpenidSettings;
  readonly displayName: string;
  readonly #clock: Clock;
  readonly #fetch: ProviderFetch;
  readonly #documents: ProviderDocuments;
  readonly #scopes: ProviderScopes;
  #redeemFailure: ProviderFailure | undefined;

  constructor(settings: OpenidSettings, options: ProviderOptions) {
    this.settings = settings;
    this.displayName = settings.displayName ?? "OpenID";
    this.#clock = options.clock;
    this.#fetch = createProviderFetch(settings.configUrl, options);
    this.#scopes = new ProviderScopes(settings, this.#fetch);
    this.#documents = new ProviderDocuments(settings.configUrl, this.#fetch, options);
  }

  /** Why the provider did not work when somebody last needed it. A person's refused token or code is no failure. */
  get failure(): ProviderFailure | undefined {
    return this.#documents.failure ?? this.#redeemFailure;
  }

  /** With `claimUserinfo`, `accessToken` is required, and fetches the claims that the token lacks. */
  async verify(token: string, accessToken?: string): Promise<Identity> {
    const { payload, issuer } = await this.#verifySignedClaims(token).catch(refuse("the token"));
    const { clientId, claimName = "policy", claimUserinfo, rolePolicy } = this.settings;
    const { sub: subject, aud, azp, events } = payload;
    // Keycloak's access tokens name the client only in `azp`.
    if (![aud, azp].flat().includes(clientId)) throw refusal("the token", wrongAudience(payload, clientId));
    if (typeof subject !== "string" || subject === "") throw refusal("the token", "it has no subject");
    if (events !== undefined) throw refusal("the token", "it reports an event, such as a sign-out");
    const more = claimUserinfo === true ? await this.#userinfo(accessToken, subject) : {};
    const claims: Record<string, unknown> = { ...more, ...payload };
    // The subject is not split at commas. A CI job's subject ends in its branch name, so a stranger could otherwise get
    // the policy `readwrite` by naming a branch `x,readwrite`.
    const named = claimName === "sub" ? [subject] : namesIn(claims[claimName]);
    return { issuer, subject, claims, policyNames: rolePolicy ?? named };
  }

  /** Returns the provider's page for the browser, and what `finishLogin` needs. */
  async beginLogin(redirectUri: string): Promise<Login> {
    const { metadata } = await this.#documents.current();
    if (metadata.authorization_endpoint === undefined)
      throw providerUnusable("it has no sign-in page, and only issues tokens for programs");
    const scopes = await this.#scopes.choose(metadata, async (tried) => (await this.#newLogin(redirectUri, tried)).url);
    return this.#newLogin(redirectUri, scopes);
  }

  async #newLogin(redirectUri: string, scopes: readonly string[]): Promise<Login> {
    const { client, configuration, metadata } = await this.#client();
    const checks = {
      verifier: client.randomPKCECodeVerifier(),
      state: client.randomState(),
      nonce: client.randomNonce(),
    };
    const parameters = {
      redirect_uri: redirectUri,
      scope: [...new Set(["openid", ...scopes])].join(" "),
      code_challenge: await client.calculatePKCECodeChallenge(checks.verifier),
      code_challenge_method: "S256",
      state: checks.state,
      nonce: checks.nonce,
    };
    try {
      return { url: client.buildAuthorizationUrl(configuration, parameters).href, checks };
    } catch (cause) {
      throw providerUnusable(`${metadata.authorization_endpoint}: ${(cause as Error).message}`, cause);
    }
  }

  /** `callbackUrl` is the `redirectUri` of `beginLogin`, with the query that the browser brought back. */
  async finishLogin(callbackUrl: string | URL, { verifier, state, nonce }: LoginChecks): Promise<Identity> {
    const { client, configuration, metadata } = await this.#client();
    const named = new URL(callbackUrl).searchParams.get("iss");
    if (named) requireIssuer("the sign-in", named, metadata.issuer);
    configuration[client.customFetch] = (url, request) => this.#redeemCode(url, request);
    const checks = { pkceCodeVerifier: verifier, expectedState: state, expectedNonce: nonce };
    const tokens = await client
      .authorizationCodeGrant(configuration, new URL(callbackUrl), checks)
      .catch((error: Error) => {
        const { claim, claims = {} } = ((error.cause as Error | undefined)?.cause ?? {}) as ClaimFailure;
        if (claim === "iss") requireIssuer("the sign-in", claims.iss, metadata.issuer);
        if (claim === "aud") throw refusal("the sign-in", wrongAudience(claims, this.settings.clientId));
        return refuse("the sign-in")(error);
      });
    // The library leaves the signature unchecked, because it trusts the connection.
    return this.verify(tokens.id_token ?? "", tokens.access_token);
  }

  /**
   * Sends the request that exchanges the code for tokens, and updates `failure` from the provider's response. The
   * library's errors cannot serve for that: they also repeat errors from the callback's query, so anybody could make
   * the provider look broken.
   */
  async #redeemCode(...request: Parameters<ProviderFetch>): Promise<Response> {
    const noteFailure = ({ message }: DepositoError) => {
      this.#redeemFailure = { at: Math.round(this.#clock.wallMs()), message };
    };
    const response = await this.#fetch(...request).catch((error: unknown) => {
      noteFailure(asExpectedError(error));
      throw error;
    });
    const { ok, status } = response;
    if (ok) this.#redeemFailure = undefined;
    else if (status >= 500) noteFailure(providerUnusable(`${request[0]}: it responded with status ${status}`));
    // RFC 6749 §5.2
    else if (/"error"\s*:\s*"(?:invalid|unauthorized)_client"/.test(await response.clone().text()))
      noteFailure(providerUnusable("it refuses this store's client id or client secret"));
    return response;
  }

  async #verifySignedClaims(token: string): Promise<{ readonly payload: JWTPayload; readonly issuer: string }> {
    if (token.length > maxTokenLength) throw new Error(`it is longer than ${maxTokenLength} characters`);
    const { createLocalJWKSet, decodeJwt, decodeProtectedHeader, jwtVerify } = await import("jose");
    const { alg = "", kid } = decodeProtectedHeader(token);
    if (!algorithms.includes(alg)) throw new Error("it must be signed with an RSA, ECDSA or EdDSA key");
    const hasKey = ({ keys }: Documents) => keys.keys.some((key) => kid === undefined || key.kid === kid);
    const cached = await this.#documents.current();
    const { keys, metadata } = hasKey(cached) ? cached : await this.#documents.latest();
    const { issuer } = metadata;
    // The issuer is checked before the signature. A token of another issuer would otherwise fail with an unknown key,
    // which does not tell the operator what is wrong.
    requireIssuer("the token", decodeJwt(token).iss, issuer);
    const { payload } = await jwtVerify(token, createLocalJWKSet(keys), {
      algorithms,
      issuer,
      requiredClaims: ["exp"],
      clockTolerance: clockToleranceSeconds,
      currentDate: new Date(this.#clock.wallMs()),
    });
    return { payload, issuer };
  }

  async #userinfo(accessToken: string | undefined, subject: string): Promise<object> {
    // If the access token were optional, a caller could omit it to hide a UserInfo claim that a `Deny` tests.
    if (accessToken === undefined)
      throw refusal("the token", "this store also reads UserInfo, so send the access token in WebIdentityAccessToken");
    const { client, configuration } = await this.#client();
    return client.fetchUserInfo(configuration, accessToken, subject).catch(refuse("the access token"));
  }

  async #client() {
    const [client, { metadata }] = await Promise.all([import("openid-client"), this.#documents.current()]);
    const { clientId, configUrl } = this.settings;
    const configuration = new client.Configuration(
      metadata as OpenidClient.ServerMetadata,
      clientId,
      { [client.clockTolerance]: clockToleranceSeconds },
      this.#clientAuthentication(client, metadata),
    );
    configuration[client.customFetch] = this.#fetch;
    if (new URL(configUrl).protocol === "http:") client.allowInsecureRequests(configuration);
    return { client, configuration, metadata };
  }

  #clientAuthentication(client: typeof OpenidClient, metadata: Documents["metadata"]): OpenidClient.ClientAuth {
    const { clientId, clientSecret } = this.settings;
    if (clientSecret === undefined) return client.None();
    if (metadata.token_endpoint_auth_methods_supported?.includes("client_secret_basic") === false)
      return client.ClientSecretPost(clientSecret);
    // The library's own method also escapes `-`, `_` and `.`, which some providers do not undo.
    const credentials = btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`);
    return (_server, _client, _body, headers) => headers.set("authorization", `Basic ${credentials}`);
  }
}

/** A claim names policies in a list, or in a string with commas. */
function namesIn(claim: unknown): readonly string[] {
  const names = [claim].flat().flatMap((each) => (typeof each === "string" ? each.split(",") : []));
  return [...new Set(names.map((name) => name.trim()).filter((name) => name !== ""))];
}

/** Whether `verify` threw `error` because the token has expired. */
export function isExpiredToken(error: DepositoError): boolean {
  return isExpiry(error.cause);
}

function isExpiry(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "ERR_JWT_EXPIRED";
}

function requireIssuer(what: string, named: unknown, expected: string): void {
  if (named === expected) return;
  const reason = `its issuer ("iss") is ${quote(named)}, but the provider's discovery document names ${quote(expected)}`;
  throw refusal(what, `${reason}. If both are one provider, give it a fixed public address`);
}

function wrongAudience({ aud, azp }: JWTPayload, clientId: string): string {
  return `its audience is not ${clientId}: "aud" is ${quote(aud)}, and "azp" is ${quote(azp)}`;
}

/** Makes a claim safe for logs and terminals. */
function quote(claim: unknown): string {
  const text = [claim]
    .flat()
    .filter((each) => typeof each === "string")
    .join(", ");
  return text === "" ? "missing" : `"${text.slice(0, 200).replace(/[^ -~]/g, "?")}"`;
}

function refusal(what: string, reason: string, cause?: unknown): DepositoError {
  return new DepositoError("unauthenticated", `${what} was refused: ${reason}`, { cause });
}

/**
 * Translates the libraries' errors. A library may wrap a `DepositoError` from `ProviderFetch`, which is then rethrown
 * as it is. The field `error` holds the provider's OAuth error code, such as `invalid_scope`.
 */
function refuse(what: string): (error: unknown) => never {
  return (error) => {
    const { message, cause, error: code } = error as Error & { readonly error?: string };
    const own = [error, cause].find((each) => each instanceof DepositoError);
    const detail = isExpiry(error) ? "it has expired" : cause instanceof Error ? cause.message : message;
    const advice = code === "invalid_scope" ? ": set DEPOSITO_OPENID_SCOPES to scopes that this client may use" : "";
    throw (
      own ?? refusal(what, code === undefined ? detail : `the provider answered ${code.slice(0, 64)}${advice}`, error)
    );
  };
}
