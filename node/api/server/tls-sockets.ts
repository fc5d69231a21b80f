import type { Server } from "node:http";
import type { Socket } from "node:net";
import { endWithError, type FormatRawError } from "./parser-errors.ts";

/**
 * Looks after the plain sockets below a server that speaks TLS, which itself knows a connection only once it is secured:
 * requests without TLS are told how to ask, and a handshake that never ends does not keep the server from closing.
 */
export function trackRawSockets(server: Server, formatError: FormatRawError): void {
  const sockets = new Map<string, Socket>();
  server.prependListener("connection", (socket: Socket) => {
    const endpoint = remoteEndpointOf(socket);
    sockets.set(endpoint, socket);
    socket.once("close", () => sockets.get(endpoint) === socket && sockets.delete(endpoint));
  });
  server.prependListener("tlsClientError", ({ code }: NodeJS.ErrnoException, tlsSocket: Socket) => {
    const socket = sockets.get(remoteEndpointOf(tlsSocket));
    if (code !== "ERR_SSL_HTTP_REQUEST" || socket === undefined) return;
    const detail = "this port speaks HTTP over TLS only: begin its address with https://";
    endWithError(socket, formatError, "invalid-request", detail);
  });
  const closeTlsConnections = server.closeAllConnections.bind(server);
  server.closeAllConnections = () => {
    closeTlsConnections();
    for (const socket of sockets.values()) socket.destroy();
  };
}

/** The encrypted connection has another socket, from the same place. */
function remoteEndpointOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
