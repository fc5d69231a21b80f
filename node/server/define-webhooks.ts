/** Defines the webhooks that the environment lists. */

import { DepositoError } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Service } from "../service/service.ts";
import { isTemporary } from "../startup/prepare-service.ts";
import type { WantedWebhook } from "./settings/webhook-variables.ts";

interface Context {
  readonly service: Service;
  readonly onChange: ChangeListener;
  readonly logger: Logger;
}

/**
 * Never removes or resumes one: a start must not discard events, nor make a copy of a store send them. A webhook that
 * cannot be defined is logged, because files must still be served.
 * @throws {DepositoError} if the cluster cannot commit at the moment; call again.
 */
export async function defineWebhooks(
  { service, onChange, logger }: Context,
  wanted: readonly WantedWebhook[],
): Promise<void> {
  for (const webhook of wanted) {
    const { name } = webhook;
    try {
      if (await service.webhooks.set({ ...webhook, isByConfig: true })) onChange({ change: "set-webhook", name }, true);
    } catch (error) {
      if (!(error instanceof DepositoError) || isTemporary(error)) throw error;
      logger.error({ webhook: name, error: error.message }, "the webhook was not defined; the next start tries again");
    }
  }
  for (const { name, isByConfig } of await service.webhooks.list({ mayBeStale: true }))
    if (isByConfig && !wanted.some((webhook) => webhook.name === name))
      logger.warn(
        `no variable here defines the webhook ${name}, but it stays. To remove it: deposito webhook rm ${name}`,
      );
}
