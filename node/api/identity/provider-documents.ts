/**
 * Caches the provider's discovery document and signing keys. Nothing is fetched until somebody signs in, so a node
 * starts while the provider is down. Whatever callers send, a node fetches them at most once in `minIntervalMs`
 * (decision 57).
 */

import type { JSONWebKeySet } from "jose";
import { z } from "zod";
import type { Clock } from "../../base/clock.ts";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { parseJson } from "../../base/json.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type ProviderFetch, providerUnusable } from "./provider-fetch.ts";

export const minIntervalMs = 10_000;
/** A key that the provider has withdrawn is accepted for at most this long. */
export const freshMs = 60_000;
/** While the provider is down, the keys that it last published stay in use for this long. */
export const staleMs = 3_600_000;

const url = z.url({ protocol: /^https?$/ });
/**
 * Issuers of tokens for programs, such as Kubernetes, publish `issuer` and `jwks_uri` but no endpoints for signing in.
 */
const metadataSchema = z.object({
  issuer: z.string().min(1),
  jwks_uri: url,
  authorization_endpoint: z.string().optional(),
  token_endpoint: z.string().optional(),
  userinfo_endpoint: z.string().optional(),
  scopes_supported: z.array(z.string()).optional(),
  token_endpoint_auth_methods_supported: z.array(z.string()).optional(),
  id_token_signing_alg_values_supported: z.array(z.string()).optional(),
  authorization_response_iss_parameter_supported: z.boolean().optional(),
});
const keysSchema = z.object({ keys: z.array(z.looseObject({})) });

export interface Documents {
  readonly metadata: z.infer<typeof metadataSchema>;
  readonly keys: JSONWebKeySet;
  readonly requestedAtMs: number;
}

/** `at` is on the wall clock. */
export interface ProviderFailure {
  readonly at: number;
  readonly message: string;
}

export class ProviderDocuments {
  readonly #configUrl: string;
  readonly #fetch: ProviderFetch;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #documents: Documents | undefined;
  /** Why the latest attempt failed, if it did. */
  #failure: DepositoError | undefined;
  #failedAtMs = -Infinity;
  #failedAtWallMs = 0;
  #attempt = { startedAtMs: -Infinity, ended: Promise.resolve() };

  constructor(configUrl: string, fetch: ProviderFetch, { clock, logger }: { clock: Clock; logger: Logger }) {
    this.#configUrl = configUrl;
    this.#fetch = fetch;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Undefined unless the latest attempt failed. */
  get failure(): ProviderFailure | undefined {
    return this.#failure && { at: this.#failedAtWallMs, message: this.#failure.message };
  }

  /** @throws {DepositoError} `provider-unusable` */
  async current(): Promise<Documents> {
    return this.#youngerThan(freshMs) ?? this.latest();
  }

  /** Asks the provider again, unless it was just asked. @throws {DepositoError} `provider-unusable` */
  async latest(): Promise<Documents> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#attempt.startedAtMs >= minIntervalMs)
      this.#attempt = { startedAtMs: nowMs, ended: this.#load(nowMs) };
    // Nobody waits for a provider that is known to be down, if the old keys will do.
    const isDown = this.#failure !== undefined && nowMs - this.#failedAtMs < freshMs;
    if (!isDown || this.#youngerThan(staleMs) === undefined) await this.#attempt.ended;
    const documents = this.#youngerThan(staleMs);
    if (documents === undefined)
      throw this.#failure ?? new DepositoError("provider-unusable", "the identity provider's keys are out of date");
    return documents;
  }

  #youngerThan(ageMs: number): Documents | undefined {
    const documents = this.#documents;
    return documents && this.#clock.monotonicMs() - documents.requestedAtMs < ageMs ? documents : undefined;
  }

  async #load(requestedAtMs: number): Promise<void> {
    try {
      const metadata = await this.#read(this.#configUrl, metadataSchema, "an OpenID discovery document");
      const keys = await this.#read(metadata.jwks_uri, keysSchema, "a set of keys");
      this.#documents = { metadata, keys, requestedAtMs };
      this.#failure = undefined;
    } catch (error) {
      const failure = asExpectedError(error);
      if (failure.message !== this.#failure?.message) this.#logger.warn(failure.message);
      this.#failure = failure;
      this.#failedAtWallMs = Math.round(this.#clock.wallMs());
      this.#failedAtMs = this.#clock.monotonicMs();
    }
  }

  async #read<T>(address: string, schema: z.ZodType<T>, kind: string): Promise<T> {
    const response = await this.#fetch(address, { headers: { accept: "application/json, application/jwk-set+json" } });
    if (response.status !== 200) throw providerUnusable(`${address}: it responded with status ${response.status}`);
    const { data } = schema.safeParse(parseJson(await response.text()));
    if (data === undefined) throw providerUnusable(`${address}: it is not ${kind}`);
    return data;
  }
}
