/**
 * Tracks the raw TCP sockets of an HTTPS server, which itself sees a connection only after the TLS handshake. This lets
 * the node tell plain HTTP clients to use HTTPS, and close stalled handshakes at shutdown.
 */

import type { Server } from "node:http";
import type { Socket } from "node:net";
import { endWithError, type FormatRawError } from "./parser-errors.ts";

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
    const detail = "this port accepts only HTTPS: use a URL that starts with https://";
    endWithError(socket, formatError, "invalid-request", detail);
  });
  const closeTlsConnections = server.closeAllConnections.bind(server);
  server.closeAllConnections = () => {
    closeTlsConnections();
    for (const socket of sockets.values()) socket.destroy();
  };
}

/** Matches a TLS socket to its raw socket: they are different objects with the same remote address and port. */
function remoteEndpointOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
