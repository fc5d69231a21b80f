/** Implements `operator.notifications`: where the cluster sends its problems and its heartbeat. */

import type { Abortable, Connection } from "../connection/connection.ts";
import type { NotifyTargetJson, NotifyTest } from "../wire/health.ts";

const path = "/v1/cluster/notifications";

/** The targets of the cluster's notifications, for operators. */
export class Notifications {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Lists the targets, without their URLs. */
  async list({ signal }: Abortable = {}): Promise<readonly NotifyTargetJson[]> {
    const request = { method: "GET", path, signal };
    return (await this.#connection.requestJson<{ targets: NotifyTargetJson[] }>(request, { targets: "list" })).targets;
  }

  /** Adds a target, or replaces the one that differs only in its password. */
  add(url: string, { signal }: Abortable = {}): Promise<NotifyTargetJson> {
    const request = { method: "POST", path, json: { url }, signal };
    return this.#connection.requestJson<NotifyTargetJson>(request, { name: "string" });
  }

  /** Removes a target. */
  remove(name: string, options: Abortable = {}): Promise<void> {
    return this.#change("DELETE", `${path}/${encodeURIComponent(name)}`, options);
  }

  /** Sends a test message, or one heartbeat. `error` is null if the target has accepted it. */
  test(name: string, { signal }: Abortable = {}): Promise<NotifyTest> {
    const request = { method: "POST", path: `${path}/${encodeURIComponent(name)}/test`, signal };
    return this.#connection.requestJson<NotifyTest>(request, { name: "string" });
  }

  /** Lets a restored or copied store send the heartbeat. */
  resume(options: Abortable = {}): Promise<void> {
    return this.#change("POST", "/v1/cluster/heartbeat/resume", options);
  }

  async #change(method: string, path: string, { signal }: Abortable): Promise<void> {
    await this.#connection.requestNoContent({ method, path, isChange: true, signal });
  }
}
