/** Binds a server to its address, with errors that an operator can act on, and shuts an HTTP server down gracefully. */

import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo, Server as SocketServer } from "node:net";
import { formatAddress, isLoopback } from "../base/addresses.ts";
import { DepositoError } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Address } from "../catalog/model/types.ts";

/** A port for clients: the HTTP API with the console, or S3. */
export type ClientPort = "api" | "s3";

export const portNames: Readonly<Record<ClientPort, string>> = { api: "the API port", s3: "the S3 port" };

/** The flag of `deposito server` that moves each client port. */
const portFlags = { [portNames.api]: "--console-address", [portNames.s3]: "--address" };

/**
 * The maximum number of pending connections, if the system allows that many. Further connections are retried after 1, 3
 * and 7 seconds, so a health check would make the node look hung.
 */
const listenBacklog = 4096;

/**
 * Listens on the address. Later accept failures, such as running out of memory or file descriptors, are logged.
 * @throws {DepositoError} `port-in-use`; `config-invalid` if the address does not belong to this machine.
 */
export async function listen(
  server: SocketServer,
  bindAddress: Address,
  portName: string,
  logger: Logger,
): Promise<void> {
  const { host, port } = bindAddress;
  const description = `${portName} ${formatAddress(bindAddress)}`;
  try {
    server.listen({ port, host, backlog: listenBacklog });
    await once(server, "listening");
    server.on("error", (error) => logger.warn({ err: error }, `${portName} could not accept a connection`));
    const { address } = server.address() as AddressInfo;
    if (isLoopback(address) && !isLoopback(host))
      logger.warn(
        `${portName} can be reached from this machine only: ${host} resolves to ${address}; correct /etc/hosts, or configure an address`,
      );
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === "EADDRINUSE")
      throw new DepositoError(
        "port-in-use",
        `${description} is in use by another process: stop it, or choose another port in the configuration ` +
          `or with ${portFlags[portName] ?? "--peer-address"} of deposito server or deposito lend`,
        { cause: error },
      );
    if (code === "EADDRNOTAVAIL")
      throw new DepositoError(
        "config-invalid",
        `${description} is not an address of this machine: start the node that is configured for this one, or ` +
          "correct the configuration, DNS or /etc/hosts",
        { cause: error },
      );
    throw new DepositoError("config-invalid", `cannot listen on ${description}: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

const closeIdleEveryMs = 50;

/**
 * Stops accepting connections. Resolves when the requests in flight have finished, or were cut off after `timeoutMs`.
 */
export function closeServer(server: Server, timeoutMs: number): Promise<void> {
  return drainServer(server, new Promise<void>((resolve) => server.close(() => resolve())), timeoutMs);
}

/** Closes each connection after its request, and all of them after `timeoutMs`. `closed` resolves when none is left. */
export async function drainServer(server: Server, closed: Promise<unknown>, timeoutMs: number): Promise<void> {
  // Otherwise a keep-alive connection would carry more requests and be cut off during one. Requests with
  // `Expect: 100-continue` arrive as `checkContinue` events if that event has a listener.
  for (const event of ["request", "checkContinue"])
    if (server.listenerCount(event) > 0)
      server.prependListener(event, (_request, response) => response.setHeader("Connection", "close"));
  server.closeIdleConnections();
  const idleTimer = setInterval(() => server.closeIdleConnections(), closeIdleEveryMs);
  const timer = setTimeout(() => server.closeAllConnections(), timeoutMs);
  await closed;
  clearInterval(idleTimer);
  clearTimeout(timer);
}
