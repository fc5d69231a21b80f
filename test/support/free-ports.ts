import { createServer } from "node:net";
import { isPortFree } from "../../cli/local/cluster-file.ts";

// Below 32,768, where Linux begins to take the local ends of outgoing connections: a node that is started again finds its
// port free, because no process was given it meanwhile.
const firstPort = 12_000;
const endPort = 32_000;

// Test files of one run live in different processes. Each takes whole blocks for itself, by listening on a block's first port
// for as long as it lives: a node that is down keeps its ports, though nothing listens there.
const portsInBlock = 50;
const blocks = (endPort - firstPort) / portsInBlock;
let nextBlock = process.pid % blocks;
let free: number[] = [];

/** So many ports of this machine that nothing listens on; never the same twice, whichever process asks. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = free.shift();
    if (port === undefined) free = await reserveBlock();
    else if (await isPortFree("127.0.0.1", port)) ports.push(port);
  }
  return ports;
}

/** The ports of a block that no other process has, without the one that marks it as taken. */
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
