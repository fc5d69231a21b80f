/** Logs the requests and connections that a limit on load has refused. They come in thousands, so the lines are few. */

import { hasCode } from "../../base/errors.ts";
import { LogRateLimiter } from "../../base/telemetry/log-rate-limiter.ts";
import type { ApiResponse } from "../exchange.ts";
import type { ApiOptions } from "../options.ts";

const linesPerMinute = 3;

/** Marks the response if `error` comes from such a limit. `RequestPipeline` logs it when the response closes. */
export function noteLimitRefusal(error: unknown, { locals }: ApiResponse): void {
  if (hasCode(error, "too-many-requests")) locals.limitRefusal = error.message;
}

export class LimitRefusals {
  readonly #logger: ApiOptions["logger"];
  readonly #limiter: LogRateLimiter;

  constructor({ clock, logger }: Pick<ApiOptions, "clock" | "logger">) {
    this.#logger = logger;
    this.#limiter = new LogRateLimiter(clock, linesPerMinute, 60_000);
  }

  /** `reason` must not quote the request. */
  log(reason: string, fields: Readonly<Record<string, unknown>>): void {
    const logRest = (more: number) =>
      this.#logger.warn({ reason, more }, "a limit refused more requests in the last minute");
    // Each limit has lines of its own, whatever figures its reason has.
    if (this.#limiter.allow(reason.replaceAll(/\d+/g, ""), logRest))
      this.#logger.warn({ ...fields, reason }, "a limit refused a request");
  }
}
