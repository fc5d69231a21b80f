import { repeatedly } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import type { Grant } from "../depot/grant.ts";
import type { Depot } from "../depot/types.ts";
import type { ApiOptions, DoorShares } from "./context.ts";
import type { Access, Reply } from "./exchange.ts";
import { takePlace } from "./request.ts";

/** How often the credentials of long requests are checked. */
const checkEveryMs = 1000;

export interface ClientAccessOptions extends Pick<ApiOptions, "clock"> {
  readonly depot: Pick<Depot, "isValid" | "noteUse">;
  readonly shares: Pick<DoorShares, "clients" | "authenticated">;
}

/** What every client has, once a protocol knows who asks: its share of the places, and access while its secret stands. */
export class ClientAccess {
  readonly #options: ClientAccessOptions;

  constructor(options: ClientAccessOptions) {
    this.#options = options;
  }

  /** Hundreds of requests may pass one read barrier together. They continue a few at a time. */
  barrierPassed(): Promise<void> {
    return this.#options.shares.authenticated.next();
  }

  /**
   * `proveAgain` checks the request's credentials behind a new read barrier.
   * @throws {DepositoError} `too-many-requests`; `upload-aborted`: the client has left, and may have asked another node
   */
  letIn(grant: Grant, response: Reply, proveAgain: () => Promise<unknown>): void {
    // Those who read what is public are not its client, and take none of its places.
    const { everyone, clientId } = grant;
    if (everyone === undefined) response.locals.asker = { client: clientId, ...(grant.key && { key: grant.keyId }) };
    if (response.destroyed) throw new DepositoError("upload-aborted", "the client went away before it was let in");
    if (!takePlace(this.#options.shares.clients, everyone ? `everyone ${everyone.name}` : clientId, response))
      throw new DepositoError("too-many-requests", "this client has its share of this node's requests under way");
    if (everyone === undefined) this.#options.depot.noteUse(grant);
    grant.onChange = response.locals.audit?.onChange;
    response.locals.access = this.#accessOf(grant, response, proveAgain);
  }

  /** Ends a long request when the secret that it began with is replaced. */
  #accessOf(grant: Grant, response: Reply, proveAgain: () => Promise<unknown>): Access {
    const { clock, depot } = this.#options;
    const beganMs = clock.monotonicMs();
    // After a while this node may not know yet that the credentials were replaced.
    const isFresh = () => clock.monotonicMs() - beganMs < checkEveryMs && depot.isValid(grant);
    return {
      isFresh,
      watch: () =>
        repeatedly(clock, checkEveryMs, () => {
          if (!depot.isValid(grant)) response.destroy();
        }),
      confirm: async () => {
        if (!isFresh()) await proveAgain();
      },
    };
  }
}
