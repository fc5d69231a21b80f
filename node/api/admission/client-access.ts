import { repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { Service } from "../../service/service.ts";
import type { ApiResponse, CredentialGuard } from "../exchange.ts";
import type { AdmissionControl, ApiOptions } from "../options.ts";
import { acquireSlot } from "./request-pipeline.ts";

/** How often the credentials of long requests are checked. */
const recheckIntervalMs = 1000;

export interface ClientAccessOptions extends Pick<ApiOptions, "clock"> {
  readonly service: Pick<Service, "isValid" | "recordUse">;
  readonly admission: Pick<AdmissionControl, "clients" | "authenticated">;
}

/** What every client has, once a protocol knows who asks: its share of the places, and access while its secret stands. */
export class ClientAccess {
  readonly #options: ClientAccessOptions;

  constructor(options: ClientAccessOptions) {
    this.#options = options;
  }

  /** Hundreds of requests may pass one read barrier together. They continue a few at a time. */
  throttleAfterBarrier(): Promise<void> {
    return this.#options.admission.authenticated.next();
  }

  /**
   * `reauthenticate` checks the request's credentials behind a new read barrier.
   * @throws {DepositoError} `too-many-requests`; `upload-aborted`: the client has left, and may have asked another node
   */
  admit(grant: Grant, response: ApiResponse, reauthenticate: () => Promise<unknown>): void {
    // Those who read what is public are not its client, and take none of its places.
    const { anonymous, clientId } = grant;
    if (anonymous === undefined)
      response.locals.requester = { client: clientId, ...(grant.key && { key: grant.keyId }) };
    if (response.destroyed) throw new DepositoError("upload-aborted", "the client went away before it was let in");
    if (!acquireSlot(this.#options.admission.clients, anonymous ? `everyone ${anonymous.name}` : clientId, response))
      throw new DepositoError("too-many-requests", "this client has its share of this node's requests under way");
    if (anonymous === undefined) this.#options.service.recordUse(grant);
    grant.onChange = response.locals.audit?.onChange;
    response.locals.access = this.#credentialGuard(grant, response, reauthenticate);
  }

  /** Ends a long request when the secret that it began with is replaced. */
  #credentialGuard(grant: Grant, response: ApiResponse, reauthenticate: () => Promise<unknown>): CredentialGuard {
    const { clock, service } = this.#options;
    const startMs = clock.monotonicMs();
    // After a while this node may not know yet that the credentials were replaced.
    const isFresh = () => clock.monotonicMs() - startMs < recheckIntervalMs && service.isValid(grant);
    return {
      isFresh,
      watch: () =>
        repeatEvery(clock, recheckIntervalMs, () => {
          if (!service.isValid(grant)) response.destroy();
        }),
      confirm: async () => {
        if (!isFresh()) await reauthenticate();
      },
    };
  }
}
