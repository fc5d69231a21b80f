/** Tells a server on this machine that a command is waiting to stop it. See `StopAnnouncement`. */

import { type OperatorAccess, operatorConnection } from "./operator-connection.ts";

/** Well within the time for which an announcement lasts. */
const renewalIntervalMs = 3000;

export class StopAnnouncer {
  readonly #apiUrl: string;
  readonly #access: OperatorAccess;
  #dueAtMs = 0;
  #failure: string | undefined;

  constructor(apiUrl: string, access: OperatorAccess) {
    this.#apiUrl = apiUrl;
    this.#access = access;
  }

  /** Returns why the server does not have the announcement. Never throws, because the wait must go on without it. */
  async renew(signal: AbortSignal): Promise<string | undefined> {
    if (this.#access.adminToken === "") return "set DEPOSITO_ADMIN_TOKEN as for the server";
    if (performance.now() < this.#dueAtMs) return this.#failure;
    this.#dueAtMs = performance.now() + renewalIntervalMs;
    try {
      const status = await this.#post(signal);
      // A wrong token stays wrong, and each attempt would count as a guess.
      if (status === 401) this.#dueAtMs = Number.POSITIVE_INFINITY;
      this.#failure = status === 204 ? undefined : `${this.#apiUrl} answers with status ${status}`;
    } catch (error) {
      this.#failure = (error as Error).message;
    }
    return this.#failure;
  }

  async #post(signal: AbortSignal): Promise<number> {
    const { dispatcher, headers } = operatorConnection(this.#access);
    try {
      const path = "/v1/cluster/planned-stop";
      const { statusCode, body } = await dispatcher.request({
        origin: this.#apiUrl,
        path,
        method: "POST",
        headers,
        signal,
      });
      await body.dump();
      return statusCode;
    } finally {
      await dispatcher.destroy();
    }
  }
}
