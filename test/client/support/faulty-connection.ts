/** A TCP proxy that stalls, cuts or delays a connection, and advances fake time while it holds bytes back. */

import { once } from "node:events";
import { type AddressInfo, createServer, connect as dial, type Server, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { FakeTime } from "./fake-time.ts";

/** What goes wrong between a client and a server. */
export interface Fault {
  /**
   * `stall`: the connection stays open but carries no more data; `cut`: it closes; `delay`: each chunk is 20 s late.
   */
  readonly kind: "stall" | "cut" | "delay";
  readonly direction: "up" | "down";
  /** How many bytes pass before the fault. */
  readonly afterBytes: number;
  /** Whether the fault affects every connection, or only the first. */
  readonly isPersistent?: boolean;
}

/** Opens a proxy to a local port. While it holds bytes back, fake time advances one second per event loop tick. */
export async function openFaultyConnection(
  port: number,
  time: FakeTime,
  first: Fault | undefined,
): Promise<FaultyConnection> {
  let fault = first;
  const passSeconds = async (isDone: (seconds: number) => boolean): Promise<void> => {
    for (let seconds = 0; !isDone(seconds); seconds++) {
      await nextTurn();
      time.advance(1000);
    }
  };
  const server = createServer((client) => {
    const target = dial({ host: "127.0.0.1", port });
    let isStalled = false;
    const forward = (from: Socket, to: Socket, direction: Fault["direction"]) => {
      let count = 0;
      from.on("data", (bytes: Buffer) => {
        count += bytes.length;
        if (isStalled) return;
        if (fault?.direction !== direction || count <= fault.afterBytes) return void to.write(bytes);
        const { kind, isPersistent } = fault;
        if (isPersistent !== true) fault = undefined;
        switch (kind) {
          case "cut":
            return void from.destroy();
          case "stall":
            isStalled = true;
            return void passSeconds(() => client.destroyed);
          case "delay":
            from.pause();
            void passSeconds((seconds) => seconds === 20).then(() => {
              to.write(bytes);
              from.resume();
            });
        }
      });
      // Neither side learns that a stalled connection has closed.
      from.on("error", () => to.destroy()).on("close", () => isStalled || to.destroy());
    };
    forward(client, target, "up");
    forward(target, client, "down");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => server.close() };
}

export interface FaultyConnection {
  readonly url: string;
  readonly close: () => Server;
}
