/** Holds the API port of a server whose node does not run: probes find it live and not ready, and are told why. */

import { defaultApiLimits as limits } from "../../api/options.ts";
import { createMetrics } from "../../base/telemetry/metrics.ts";
import { CertificateWatcher } from "../../config/certificate-watcher.ts";
import { listenAddress } from "../../config/port-settings.ts";
import type { NodeOptions } from "../../startup/node-context.ts";
import type { ServerConfig } from "../server-config.ts";

export type WaitOptions = Pick<NodeOptions, "logger" | "stop" | "die"> & {
  readonly environment: Pick<NodeOptions["environment"], "clock" | "network">;
};

const drainMs = 1000;

/** @throws {DepositoError} `port-in-use`, `config-invalid` */
export async function openWaitingPort(
  { config, self }: ServerConfig,
  reason: () => string,
  { environment: { clock, network }, logger, die }: Omit<WaitOptions, "stop">,
): Promise<AsyncDisposable & { readonly certificate: CertificateWatcher | undefined }> {
  await using opened = new AsyncDisposableStack();
  const certificate = config.tls && new CertificateWatcher({ files: config.tls, clock, logger });
  opened.defer(() => certificate?.close());
  const options = { self: self.id, config, metrics: createMetrics(), logger, clock, limits, onFatal: die, certificate };
  const close = await network.openStartupServer(listenAddress(self.api), { ...options, reasons: () => [reason()] });
  opened.defer(() => close(drainMs));
  return Object.assign(opened.move(), { certificate });
}
