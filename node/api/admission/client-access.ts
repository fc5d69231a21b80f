/**
 * The admission step after authentication, shared by the HTTP API and S3. It limits each caller to its share of the
 * request slots, and aborts long requests that would now be refused.
 */

import { repeatEvery } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import type { EventRequest } from "../../catalog/events/event.ts";
import { maxRequestFactLength } from "../../catalog/events/outbox.ts";
import type { ConnectionFacts } from "../../service/policy/facts.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { Service } from "../../service/service.ts";
import { type ApiResponse, type CredentialGuard, type Exchange, requesterOf } from "../exchange.ts";
import type { AdmissionControl, ApiOptions } from "../options.ts";
import { clientAddressOf } from "./attempt-limit.ts";
import { hasLongBody, releaseSlots } from "./request-queue.ts";
import { hasUnknownSender } from "./untrusted-proxies.ts";

/** How often the credentials of long requests are checked. */
const recheckIntervalMs = 1000;

const publishedPasswordMessage =
  "this id has the default password of MinIO's Helm chart, which everybody knows, so it may do nothing: " +
  "the owner must set another password";

export interface ClientAccessOptions extends Pick<ApiOptions, "clock"> {
  readonly service: Pick<Service, "isValid" | "recordUse">;
  readonly admission: Pick<AdmissionControl, "clients" | "authenticated" | "untrustedProxies">;
}

export class ClientAccess {
  readonly #options: ClientAccessOptions;
  /** Starts the requests that policy documents decide, because one decision may take milliseconds. */
  readonly #starts: Pacer;
  readonly #pacers = new WeakMap<object, Pacer>();

  constructor(options: ClientAccessOptions) {
    this.#options = options;
    this.#starts = new Pacer(options.clock);
  }

  /** Resumes requests a few at a time, because hundreds may pass the same read barrier at once. */
  throttleAfterBarrier(): Promise<void> {
    return this.#options.admission.authenticated.next();
  }

  /**
   * Admits an authenticated request, when it is its turn. `reauthenticate` checks its credentials again after a new read
   * barrier.
   * @throws {DepositoError} `too-many-requests`, `forbidden`; `upload-aborted`: the client has disconnected, and may have retried on
   * another node
   */
  async admit(grant: Grant, response: ApiResponse, reauthenticate: () => Promise<unknown>): Promise<void> {
    const { anonymous, key } = grant;
    response.locals.client = grant.clientId;
    if (grant.isGuest) response.locals.isGuest = true;
    if (anonymous === undefined) response.locals.requester = requesterOf(grant);
    if (grant.hasDocuments) await this.#starts.next();
    if (response.destroyed) throw new DepositoError("upload-aborted", "the client disconnected before it was admitted");
    if (key?.hasPublishedPassword) throw new DepositoError("forbidden", publishedPasswordMessage);
    if (anonymous === undefined) this.#options.service.recordUse(grant);
    describeConnection(grant, response, this.#options);
    if (grant.hasDocuments) grant.pacer = this.#pacerOf(grant);
    if (grant.temporaryKey !== undefined) response.locals.expiresAtMs = grant.temporaryKey.expiresAtMs;
    grant.onChange = response.locals.audit?.onChange;
    grant.describeRequest = () => eventRequestOf(response);
    response.locals.access = this.#credentialGuard(grant, response, reauthenticate);
    const turn = this.#takeSlot(grant, response);
    if (turn !== undefined) {
      await turn;
      // The credentials may have been withdrawn during the wait.
      if (!this.#options.service.isValid(grant)) await response.locals.access.confirm();
      if (response.destroyed) throw new DepositoError("upload-aborted", "the client disconnected while it waited");
    }
    // The log refuses a removed key's commands, but checks no rights. A copy or a purge may run long without a body.
    if (grant.canChange || grant.temporaryKey !== undefined || (grant.hasDocuments && anonymous === undefined))
      response.once("close", response.locals.access.watch());
  }

  /** A key's requests share one time slice. With one for all keys, each quick step would wait for others' slow ones. */
  #pacerOf({ key, anonymous, client }: Grant): Pacer {
    const caller = key ?? anonymous ?? client;
    const pacer = this.#pacers.get(caller) ?? new Pacer(this.#options.clock);
    this.#pacers.set(caller, pacer);
    return pacer;
  }

  /**
   * Exchanges the arrival slot for that of a request in flight. Returns undefined if there is no wait. The address
   * is part of the share, so that one address cannot hold all slots by using many accounts.
   */
  #takeSlot({ share: { names } }: Grant, response: ApiResponse): Promise<void> | undefined {
    const { clients } = this.#options.admission;
    const { req: request } = response;
    const share = { names: [names[0], names[1], names[2], clientAddressOf(request)], isLong: hasLongBody(request) };
    releaseSlots(response);
    return clients.tryAcquire(share, response) ? undefined : clients.acquire(share, response);
  }

  /** Admits root or an administrator as operator. That takes none of the client's slots, which its files may fill. */
  admitRoot(grant: Grant, response: ApiResponse, reauthenticate: () => Promise<unknown>): void {
    this.#options.service.recordUse(grant);
    describeConnection(grant, response, this.#options);
    if (grant.hasDocuments) grant.pacer = this.#pacerOf(grant);
    response.locals.access = this.#credentialGuard(grant, response, reauthenticate);
    // A demotion also ends a request that is under way.
    if (grant.canChange) response.once("close", response.locals.access.watch());
  }

  /** Returns a guard that aborts a long request when its secret is replaced, or its rights no longer allow it. */
  #credentialGuard(grant: Grant, response: ApiResponse, reauthenticate: () => Promise<unknown>): CredentialGuard {
    const { clock, service } = this.#options;
    const startMs = clock.monotonicMs();
    // After the interval, the local check is not enough: this node may not know yet that the credentials were replaced.
    const isFresh = () => clock.monotonicMs() - startMs < recheckIntervalMs && service.isValid(grant);
    return {
      isFresh,
      watch: () =>
        repeatEvery(clock, recheckIntervalMs, () => {
          if (service.isValid(grant)) return;
          const code = response.locals.route.startsWith("s3 ") ? "AccessDenied" : "forbidden";
          response.locals.failure = { code, message: "the key or its rights were withdrawn during the request" };
          response.destroy();
        }),
      confirm: async () => {
        if (isFresh()) return;
        await reauthenticate();
        if (!service.isValid(grant))
          throw new DepositoError("forbidden", "the rights of this key were changed during the request: send it again");
      },
    };
  }
}

/** For a request without an end of its own, which would otherwise outlive its session or temporary key for ever. */
export function abortAtExpiry({ response, clock }: Pick<Exchange, "response" | "clock">): void {
  const { expiresAtMs } = response.locals;
  if (expiresAtMs === undefined || response.destroyed) return;
  const endMs = clock.monotonicMs() + expiresAtMs - clock.wallMs();
  // A temporary key may last longer than a single timer can wait.
  const stop = repeatEvery(clock, recheckIntervalMs, () => {
    if (clock.monotonicMs() >= endMs) response.destroy();
  });
  response.once("close", stop);
}

/** Also without a policy, since one may be set while the request runs. */
function describeConnection(grant: Grant, { req: request }: ApiResponse, { admission }: ClientAccessOptions): void {
  grant.access.describe({ connection: new Connection(request, admission) });
}

/**
 * Few policies ask for these facts, so each is read on demand. An object literal with getters is slow to create.
 * Express reads the address and the protocol from a proxy's headers only if the proxy is trusted.
 */
class Connection implements ConnectionFacts {
  readonly #request: ApiResponse["req"];
  readonly #admission: ClientAccessOptions["admission"];

  constructor(request: ApiResponse["req"], admission: ClientAccessOptions["admission"]) {
    this.#request = request;
    this.#admission = admission;
  }

  get sourceIp(): string | undefined {
    if (!hasUnknownSender(this.#request)) return this.#request.ip;
    this.#admission.untrustedProxies.note(this.#request);
    return undefined;
  }

  get isSecure(): boolean {
    return this.#request.secure;
  }

  get referer(): string | undefined {
    return this.#request.headers.referer;
  }

  get userAgent(): string | undefined {
    return this.#request.headers["user-agent"];
  }
}

function eventRequestOf({ req: request, locals }: ApiResponse): EventRequest {
  const facts = [locals.requestId, request.ip, request.headers["user-agent"]];
  const [id, address, userAgent] = facts.map((text) => text?.slice(0, maxRequestFactLength));
  return { id, address, userAgent };
}
