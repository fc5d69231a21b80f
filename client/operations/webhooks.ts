/** Implements `operator.webhooks`: defines, pauses and tests the addresses that receive events. */

import type { Abortable, Connection } from "../connection/connection.ts";
import type { WebhookDefinition, WebhookJson, WebhookList, WebhookTest } from "../wire/webhook.ts";

const path = "/v1/cluster/webhooks";
const pathOf = (name: string, suffix = "") => `${path}/${encodeURIComponent(name)}${suffix}`;

/** The cluster's webhooks, for operators. */
export class Webhooks {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Lists the webhooks, each with its backlog and last error. */
  async list({ signal }: Abortable = {}): Promise<readonly WebhookJson[]> {
    return (await this.#connection.requestJson<WebhookList>({ method: "GET", path, signal }, { webhooks: "list" }))
      .webhooks;
  }

  /** Adds a webhook, or replaces its definition. Its backlog stays, and so does a pause. */
  set(name: string, json: WebhookDefinition, { signal }: Abortable = {}): Promise<WebhookJson> {
    const request = { method: "PUT", path: pathOf(name), json, signal };
    return this.#connection.requestJson<WebhookJson>(request, { arn: "string" });
  }

  /** Removes a webhook. If events wait for it, that needs `discardBacklog`. */
  remove(name: string, options: Abortable & { readonly discardBacklog?: boolean | undefined } = {}): Promise<void> {
    return this.#change("DELETE", pathOf(name, options.discardBacklog ? "?discardBacklog=true" : ""), options);
  }

  /** Stops delivery. Events are still collected, up to the limit. */
  pause(name: string, options: Abortable = {}): Promise<void> {
    return this.#change("POST", pathOf(name, "/pause"), options);
  }

  /** Starts delivery again, also in a restored or copied store. */
  resume(name: string, options: Abortable = {}): Promise<void> {
    return this.#change("POST", pathOf(name, "/resume"), options);
  }

  /** Sends a test event past the backlog, and returns how the target answered. */
  test(name: string, { signal }: Abortable = {}): Promise<WebhookTest> {
    const request = { method: "POST", path: pathOf(name, "/test"), signal };
    return this.#connection.requestJson<WebhookTest>(request, { status: "number" });
  }

  async #change(method: string, path: string, { signal }: Abortable): Promise<void> {
    await this.#connection.requestNoContent({ method, path, isChange: true, signal });
  }
}
