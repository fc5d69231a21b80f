/** Runs a test's server on a free loopback port. */

import { once } from "node:events";
import type { AddressInfo, Server, Socket } from "node:net";
import { after } from "node:test";

/** Returns the port. The server and its connections close after the test, suite or file that called this. */
export async function listenOnFreePort(server: Server): Promise<number> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => sockets.add(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  after(async () => {
    const closed = new Promise((resolve) => server.close(resolve));
    for (const socket of sockets) socket.destroy();
    await closed;
  });
  return (server.address() as AddressInfo).port;
}
