/** Holds the client ports during the import: health checks say live and not ready, and everything else gets 503. */

import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { systemClock as clock } from "../base/clock.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { listenAddress } from "../config/port-settings.ts";
import { xmlDocumentWithoutNamespace } from "../s3-format/xml/writer.ts";
import { openWaitingPort } from "../server/peer-list/waiting-port.ts";
import { closeServer, listen, portNames } from "../startup/listen.ts";
import { systemNetwork } from "../startup/network.ts";
import type { Job } from "./job.ts";

const drainMs = 1000;

/** @throws {DepositoError} `port-in-use`, `config-invalid` */
export async function openWaitingPorts(
  { config, self, progress }: Job,
  logger: Logger,
  onFatal: (error: unknown) => void,
): Promise<AsyncDisposable> {
  await using ports = new AsyncDisposableStack();
  const options = { environment: { clock, network: systemNetwork }, logger, die: onFatal };
  const { certificate } = ports.use(await openWaitingPort({ config, self }, () => progress.text, options));
  const respond = ({ url }: IncomingMessage, response: ServerResponse): void => {
    if (url === "/minio/health/live") return void response.writeHead(200, { Connection: "close" }).end();
    response.writeHead(503, { "Content-Type": "application/xml", "Retry-After": "5", Connection: "close" });
    response.end(xmlDocumentWithoutNamespace("Error", { Code: "ServiceUnavailable", Message: progress.text }));
  };
  const s3 = certificate === undefined ? createServer() : certificate.attach(createSecureServer());
  s3.on("request", respond).on("checkContinue", respond);
  await listen(s3, listenAddress(self.s3), portNames.s3, logger);
  ports.defer(() => closeServer(s3, drainMs));
  return ports.move();
}
