/** Allocates local ports for tests without collisions between test processes. */

import { createServer } from "node:net";
import { isPortFree } from "../../cli/local/cluster-file.ts";

// Stay below 32,768, where Linux's ephemeral ports start, so that no outgoing connection takes a restarting node's
// port.
const firstPort = 12_000;
const endPort = 32_000;

// Test files run in separate processes. Each reserves whole blocks by listening on a block's first port until it exits,
// so a node that is down keeps its ports.
const portsInBlock = 50;
const blocks = (endPort - firstPort) / portsInBlock;
let nextBlock = process.pid % blocks;
let free: number[] = [];

/** Returns `count` unused local ports. No port is handed out twice, even across processes. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = free.shift();
    if (port === undefined) free = await reserveBlock();
    else if (await isPortFree("127.0.0.1", port)) ports.push(port);
  }
  return ports;
}

/** Like `freePorts`, but returns only the first of `count` consecutive ports, for a server that counts up from it. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    const ports = (await reserveBlock()).slice(0, count);
    if ((await Promise.all(ports.map((port) => isPortFree("127.0.0.1", port)))).every(Boolean))
      return ports[0] as number;
  }
}

/** Reserves a block, and returns its ports except the first, which marks it as taken. */
async function reserveBlock(): Promise<number[]> {
  for (let tried = 0; tried < blocks; tried++) {
    const first = firstPort + nextBlock * portsInBlock;
    nextBlock = (nextBlock + 1) % blocks;
    if (await tryReserve(first)) return Array.from({ length: portsInBlock - 1 }, (_, index) => first + 1 + index);
  }
  throw new Error(`other processes have all ${blocks} blocks of ports from ${firstPort} to ${endPort}`);
}

function tryReserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const marker = createServer((socket) => socket.destroy());
    marker.on("error", () => resolve(false));
    marker.listen({ port, host: "127.0.0.1", exclusive: true }, () => resolve(true)).unref();
  });
}
