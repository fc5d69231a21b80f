/** Logs the requests whose credentials were wrong. Anyone can send those, so the lines are few and short. */

import type { Request } from "express";
import { LogRateLimiter } from "../../base/telemetry/log-rate-limiter.ts";
import type { Service } from "../../service/service.ts";
import type { ApiOptions } from "../options.ts";

export const failedSignInLinesPerMinute = 10;
const maxTextLength = 200;
const message = "a sign-in failed";

export interface FailedSignInsOptions extends Pick<ApiOptions, "clock" | "logger"> {
  readonly service: Pick<Service, "isKnownId">;
}

export class FailedSignIns {
  readonly #protocol: "api" | "s3";
  readonly #options: FailedSignInsOptions;
  readonly #limiter: LogRateLimiter;

  constructor(protocol: "api" | "s3", options: FailedSignInsOptions) {
    this.#protocol = protocol;
    this.#options = options;
    this.#limiter = new LogRateLimiter(options.clock, failedSignInLinesPerMinute, 60_000);
  }

  /** `id` is the one that the request gave, if any. `reason` must not quote the request. */
  log(request: Request, id: string | undefined, reason: string): void {
    const { logger, service } = this.#options;
    const protocol = this.#protocol;
    const logRest = (more: number) => logger.warn({ protocol, more }, "more sign-ins failed in the last minute");
    if (!this.#limiter.allow(message, logRest)) return;
    // An id that nobody has may be a secret in the wrong field.
    const knownId = id !== undefined && service.isKnownId(id) ? id : undefined;
    const [address, userAgent] = [request.ip, request.headers["user-agent"]].map(printable);
    logger.warn({ protocol, address, userAgent, id: knownId, reason }, message);
  }
}

/**
 * Browsers and file managers ask without credentials first, and Windows does so for most requests. That is no attempt to
 * sign in, and neither is the `Bearer` without a token that Office sends.
 */
export function hasCredentials({ headers }: Pick<Request, "headers">): boolean {
  return (headers.authorization ?? "Bearer") !== "Bearer";
}

/** JSON leaves some control characters as they are, and a terminal would obey them. */
export function printable(text: string | undefined): string | undefined {
  return text?.slice(0, maxTextLength).replaceAll(/[^ -~]/g, "?");
}
