import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo, Server as SocketServer } from "node:net";
import { formatAddress } from "../base/addresses.ts";
import { DepositoError } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Address } from "../catalog/model/types.ts";
import { isLoopback } from "../peers/transport/encryption.ts";

/**
 * The most connections that wait to be accepted, if the system allows as many. Further ones are retried after 1, 3 and
 * 7 seconds, which makes a health check look like that of a hanging node.
 */
const listenBacklog = 4096;

/**
 * Listens on the address. Later failures to accept a connection, for lack of memory or descriptors, are logged.
 * @throws {DepositoError} `port-in-use`, `config-invalid` for an address that is not this machine's.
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
    server.on("error", (error) => logger.warn({ err: error }, `${portName} could not take a connection`));
    const { address } = server.address() as AddressInfo;
    if (isLoopback(address) && !isLoopback(host))
      logger.warn(
        `${portName} can be reached from this machine only: ${host} is ${address} here; correct /etc/hosts, or configure an address`,
      );
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === "EADDRINUSE")
      throw new DepositoError(
        "port-in-use",
        `${description} is in use by another process: stop it, or choose another port in the configuration`,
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

/** Accepts no new connection; resolves when the requests under way have ended, or were cut off after `timeoutMs`. */
export async function closeServer(server: Server, timeoutMs: number): Promise<void> {
  const closed = new Promise<void>((resolve) => server.close(() => resolve()));
  // A connection that is kept alive would otherwise bring more requests, and be cut off in one of them. Requests with
  // `Expect: 100-continue` come as `checkContinue`, where there is a listener for that.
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
