/** Defines the webhooks that the variables switch on, and pauses those that they switch off. */

import { DepositoError } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { WebhookStatus } from "../service/events/webhooks.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Service } from "../service/service.ts";
import { isTemporary } from "../startup/prepare-service.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

interface Context {
  readonly service: Service;
  readonly onChange: ChangeListener;
  readonly logger: Logger;
}

type Declared = Pick<ServerSettings, "webhooks" | "switchedOffWebhooks" | "areWebhooksApplied">;

/**
 * Never removes one, and ends no pause but that of the variables: a start must not discard events, nor make a copy of a
 * store send them. One that no variable names is left alone, because another machine may define it. One that cannot be
 * defined is logged, because files must still be served.
 * @throws {DepositoError} if the cluster cannot commit at the moment; call again.
 */
export async function defineWebhooks({ service, onChange, logger }: Context, declared: Declared): Promise<void> {
  if (declared.areWebhooksApplied) return;
  const { webhooks } = service;
  for (const name of declared.switchedOffWebhooks)
    if (await webhooks.switchOff(name)) onChange({ change: "pause-webhook", name }, true);
  for (const webhook of declared.webhooks) {
    const { name, url } = webhook;
    try {
      if (await webhooks.set({ ...webhook, isByConfig: true })) onChange({ change: "set-webhook", name }, true);
    } catch (error) {
      if (!(error instanceof DepositoError) || isTemporary(error)) throw error;
      logger.error({ webhook: name, error: error.message }, "the webhook was not defined; the next start tries again");
      // A former address must get nothing, but one machine without the encryption key must not stop the present one.
      if (await webhooks.switchOff(name, { unlessUrl: url })) onChange({ change: "pause-webhook", name }, true);
    }
  }
  for (const webhook of await webhooks.list({ mayBeStale: true })) {
    const warning = warningAbout(webhook, declared);
    if (warning !== undefined) logger.warn(warning);
  }
}

function warningAbout(
  { name, isByConfig, isSwitchedOff, pausedFor }: WebhookStatus,
  declared: Declared,
): string | undefined {
  const removal = `To remove it: deposito webhook rm ${name}`;
  if (declared.switchedOffWebhooks.includes(name))
    return isByConfig
      ? `the webhook ${name} is paused and collects events, because its variables are off or refused. ${removal}`
      : `variables did not define the webhook ${name}, so they do not switch it off. To pause it: deposito webhook pause ${name}`;
  if (!declared.webhooks.some((webhook) => webhook.name === name))
    return isByConfig ? `no variable here defines the webhook ${name}, but it stays. ${removal}` : undefined;
  if (pausedFor !== "operator" || isSwitchedOff) return undefined;
  return `the webhook ${name} is switched on, but stays paused. To send its events: deposito webhook resume ${name}`;
}
