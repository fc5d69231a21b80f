/** Per-address rate limiting, used for registrations, failed authentications and anonymous reads. */

import { isIPv6, type Socket } from "node:net";
import type { Request, Response } from "express";
import type * as RateLimit from "express-rate-limit";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { lazyPackage } from "../../base/lazy-package.ts";

const library = lazyPackage<typeof RateLimit>("express-rate-limit");
const windowMs = 60_000;
const maxExhausted = 10_000;

/** Limits the attempts per minute from one address. IPv6 addresses are grouped by /56 prefix. */
export class AttemptLimit {
  readonly #clock: Clock;
  readonly #description: string;
  readonly #perMinute: number;
  #middleware: RateLimit.RateLimitRequestHandler | undefined;
  /** Maps each address over the limit to the monotonic time when its block expires, which makes refusals cheap. */
  readonly #exhausted = new Map<string, number>();

  constructor(options: { readonly description: string; readonly perMinute: number; readonly clock: Clock }) {
    this.#clock = options.clock;
    this.#description = options.description;
    this.#perMinute = options.perMinute;
  }

  #createMiddleware(): RateLimit.RateLimitRequestHandler {
    return library().rateLimit({
      windowMs,
      limit: this.#perMinute,
      keyGenerator: clientAddressOf,
      standardHeaders: false,
      legacyHeaders: false,
      validate: false,
      handler: (request) => this.#exhaust(clientAddressOf(request)),
    });
  }

  #refuseExhausted(request: Request, response: Response): void {
    if (this.#exhausted.size === 0) return;
    const address = clientAddressOf(request);
    const remainingMs = (this.#exhausted.get(address) ?? 0) - this.#clock.monotonicMs();
    if (remainingMs > 0) {
      response.setHeader("Retry-After", String(Math.ceil(remainingMs / 1000)));
      throw new DepositoError("too-many-requests", `too many ${this.#description} from this address`);
    }
    this.#exhausted.delete(address);
  }

  /** Counts one attempt. @throws {DepositoError} `too-many-requests`, with `Retry-After`, if the limit is exceeded. */
  async count(request: Request, response: Response): Promise<void> {
    this.#refuseExhausted(request, response);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#middleware ??= this.#createMiddleware();
    // The middleware calls back only if the attempt is within the limit. Otherwise it runs `handler` and then resolves.
    const done: unknown = this.#middleware(request, response, (error?: unknown) =>
      error === undefined ? resolve() : reject(error),
    );
    await Promise.race([promise, done]);
    this.#refuseExhausted(request, response);
  }

  #exhaust(address: string): void {
    if (this.#exhausted.size >= maxExhausted) this.#exhausted.clear();
    this.#exhausted.set(address, this.#clock.monotonicMs() + windowMs);
  }
}

/** Caches the client address of each connection. It changes between requests only behind a proxy. */
const lastAddresses = new WeakMap<Socket, { readonly forwardedFor: unknown; readonly address: string }>();

/** Returns the client's address, honouring trusted proxies. An IPv6 address is reduced to its /56 prefix. */
export function clientAddressOf(request: Request): string {
  const { socket, headers } = request;
  const forwardedFor = headers["x-forwarded-for"];
  const last = lastAddresses.get(socket);
  if (last !== undefined && last.forwardedFor === forwardedFor) return last.address;
  const ip = request.ip ?? "";
  const address = isIPv6(ip) ? library().ipKeyGenerator(ip) : ip;
  lastAddresses.set(socket, { forwardedFor, address });
  return address;
}
