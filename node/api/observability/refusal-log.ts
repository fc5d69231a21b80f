/** Logs what a limit on load has refused, and what valid keys were refused. Both come in thousands, so the lines are few. */

import { LogRateLimiter } from "../../base/telemetry/log-rate-limiter.ts";
import type { ApiOptions } from "../options.ts";

const linesPerMinute = 3;

type Fields = Readonly<Record<string, unknown>>;

export class RefusalLog {
  readonly #logger: ApiOptions["logger"];
  readonly #limiter: LogRateLimiter;

  constructor({ clock, logger }: Pick<ApiOptions, "clock" | "logger">) {
    this.#logger = logger;
    this.#limiter = new LogRateLimiter(clock, linesPerMinute, 60_000);
  }

  /** `reason` must not quote the request. */
  logLimit(reason: string, fields: Fields): void {
    const logRest = (more: number) =>
      this.#logger.warn({ reason, more }, "a limit refused more requests in the last minute");
    // Each limit has lines of its own, whatever figures its reason has.
    if (this.#limiter.allow(reason.replaceAll(/\d+/g, ""), logRest))
      this.#logger.warn({ ...fields, reason }, "a limit refused a request");
  }

  /** Each key has lines of its own, so that one noisy program does not hide the others. */
  logKey(id: string, fields: Fields): void {
    const logRest = (more: number) =>
      this.#logger.warn({ id, more }, "a valid key was refused more often in the last minute");
    if (this.#limiter.allow(`key ${id}`, logRest)) this.#logger.warn({ ...fields, id }, "a valid key was refused");
  }
}
