import { once } from "node:events";
import { type AddressInfo, createServer, connect as dial, type Server, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { FakeTime } from "./fake-time.ts";

/** What goes wrong between a client and a server. */
export interface Fault {
  /** `stall`: the connection stays open and carries nothing more; `cut`: it ends; `delay`: each piece comes 20 s late. */
  readonly kind: "stall" | "cut" | "delay";
  readonly way: "up" | "down";
  /** So many bytes pass before. */
  readonly afterBytes: number;
  /** Whether it happens to every connection, and not to the first one only. */
  readonly isLasting?: boolean;
}

/** A line to a port of this machine. While it holds bytes back, a second passes in each turn. */
export async function openFaultyLine(port: number, time: FakeTime, first: Fault | undefined): Promise<FaultyLine> {
  let fault = first;
  const passSeconds = async (isOver: (seconds: number) => boolean): Promise<void> => {
    for (let seconds = 0; !isOver(seconds); seconds++) {
      await nextTurn();
      time.moveOn(1000);
    }
  };
  const server = createServer((client) => {
    const target = dial({ host: "127.0.0.1", port });
    let isSilent = false;
    const carry = (from: Socket, to: Socket, way: Fault["way"]) => {
      let count = 0;
      from.on("data", (bytes: Buffer) => {
        count += bytes.length;
        if (isSilent) return;
        if (fault?.way !== way || count <= fault.afterBytes) return void to.write(bytes);
        const { kind, isLasting } = fault;
        if (isLasting !== true) fault = undefined;
        switch (kind) {
          case "cut":
            return void from.destroy();
          case "stall":
            isSilent = true;
            return void passSeconds(() => client.destroyed);
          case "delay":
            from.pause();
            void passSeconds((seconds) => seconds === 20).then(() => {
              to.write(bytes);
              from.resume();
            });
        }
      });
      // Neither end learns that a silent connection is gone.
      from.on("error", () => to.destroy()).on("close", () => isSilent || to.destroy());
    };
    carry(client, target, "up");
    carry(target, client, "down");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => server.close() };
}

export interface FaultyLine {
  readonly url: string;
  readonly close: () => Server;
}
