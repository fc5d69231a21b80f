/** TCP proxies between the nodes of a test cluster, which inject partitions, delays and resets. */

import { type AddressInfo, createServer, connect as dial, type Server, type Socket } from "node:net";

/** The traffic that `from` sends to `to`. */
export type Direction = readonly [from: string, to: string];

export interface NetworkFault {
  /** Nothing passes. */
  readonly isCut?: boolean;
  readonly delayMs?: number;
  /** Each chunk gets a random extra delay of up to this much. Order is preserved. */
  readonly jitterMs?: number;
}

/** Ends one fault, and delivers the data that no other fault holds back. A second call does nothing. */
export type Heal = () => void;

/**
 * The network between the nodes of a test, in this process: one proxy for each directed pair.
 *
 *   n1 ──dials n2──► [proxy n1→n2] ──► n2's peer port
 *
 * Traffic from n1 to n2 travels on the connections that n1 opened and, as replies, on those that n2 opened; a cut or
 * delay "from n1 to n2" applies to both. A cut holds data back, like packet loss with retransmission: nothing is
 * refused or reset, a new connection just receives nothing, and the data arrives after `heal`. Faults in one direction
 * overlap: it is cut while any of them cuts it, and the longest delay applies.
 */
export class PeerNetwork {
  readonly #links: readonly Link[];
  /** The faults of each direction, keyed by `from→to`. */
  readonly #channels = new Map<string, Channel>();

  private constructor(links: readonly Link[]) {
    this.#links = links;
    for (const { from, to } of links) this.#channels.set(`${from}→${to}`, new Channel());
  }

  /** From now on, passes every chunk that arrives at a proxy to `onBytes`. */
  tap(onBytes: (chunk: Buffer) => void): void {
    for (const channel of this.#channels.values()) channel.onBytes = onBytes;
  }

  /** Opens the proxies in front of the peers' real ports. */
  static async open(peers: readonly { readonly id: string; readonly port: number }[]): Promise<PeerNetwork> {
    const links = peers.flatMap((from) =>
      peers.filter((to) => to !== from).map((to) => new Link(from.id, to.id, to.port)),
    );
    const network = new PeerNetwork(links);
    await Promise.all(links.map((link) => link.open((from, to) => network.#channel(from, to))));
    return network;
  }

  /** Maps each peer's port to the proxy port that node `from` must dial instead. */
  dialMap(from: string): Readonly<Record<string, number>> {
    return Object.fromEntries(
      this.#links.filter((link) => link.from === from).map((link) => [link.targetPort, link.port]),
    );
  }

  /** Applies a fault to the given directions until it is healed. */
  injectFault(directions: readonly Direction[], fault: NetworkFault): Heal {
    const channels = directions.map(([from, to]) => this.#channel(from, to));
    // Copy it, because the same object may be injected twice.
    const faultCopy = { ...fault };
    for (const channel of channels) channel.faults.add(faultCopy);
    this.#pump(channels);
    return () => {
      for (const channel of channels) channel.faults.delete(faultCopy);
      this.#pump(channels);
    };
  }

  /** Cuts both directions. */
  cut(one: string, other: string): Heal {
    return this.injectFault(bothDirections(one, other), { isCut: true });
  }

  /** Cuts only the direction from `from` to `to`. */
  cutOneWay(from: string, to: string): Heal {
    return this.injectFault([[from, to]], { isCut: true });
  }

  /** Cuts one node off from all others. */
  isolate(id: string): Heal {
    const directions = this.#othersThan(id).flatMap((other) => bothDirections(id, other));
    return this.injectFault(directions, { isCut: true });
  }

  /** Delays both directions. */
  delay(one: string, other: string, delayMs: number): Heal {
    return this.injectFault(bothDirections(one, other), { delayMs });
  }

  /** Resets the open connections between two nodes. New ones are accepted. */
  reset(one: string, other: string): void {
    for (const link of this.#links) if (link.joins(one, other)) link.resetConnections();
  }

  /** Ends every fault, and delivers the data that was held back. */
  heal(): void {
    for (const channel of this.#channels.values()) channel.faults.clear();
    for (const link of this.#links) link.pump();
  }

  async close(): Promise<void> {
    await Promise.all(this.#links.map((link) => link.close()));
  }

  #channel(from: string, to: string): Channel {
    const channel = this.#channels.get(`${from}→${to}`);
    if (channel === undefined) throw new Error(`there is no link from ${from} to ${to}`);
    return channel;
  }

  #pump(channels: readonly Channel[]): void {
    for (const link of this.#links) link.pump(channels);
  }

  #othersThan(id: string): string[] {
    return this.#links.filter((link) => link.from === id).map((link) => link.to);
  }
}

export function bothDirections(one: string, other: string): readonly Direction[] {
  return [
    [one, other],
    [other, one],
  ];
}

/** The faults of one direction between two nodes. */
class Channel {
  readonly faults = new Set<NetworkFault>();
  onBytes: ((chunk: Buffer) => void) | undefined;

  get isCut(): boolean {
    return this.#all().some(({ isCut }) => isCut === true);
  }
  get delayMs(): number {
    return Math.max(0, ...this.#all().map(({ delayMs }) => delayMs ?? 0));
  }
  get jitterMs(): number {
    return Math.max(0, ...this.#all().map(({ jitterMs }) => jitterMs ?? 0));
  }

  #all(): readonly NetworkFault[] {
    return [...this.faults];
  }
}

/** One proxy: connections that `from` opens to `to`. */
class Link {
  readonly from: string;
  readonly to: string;
  readonly targetPort: number;
  readonly #server: Server = createServer({ allowHalfOpen: true });
  readonly #connections = new Set<{ readonly sockets: readonly Socket[]; readonly flows: readonly Flow[] }>();

  constructor(from: string, to: string, targetPort: number) {
    this.from = from;
    this.to = to;
    this.targetPort = targetPort;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  joins(one: string, other: string): boolean {
    return (this.from === one && this.to === other) || (this.from === other && this.to === one);
  }

  open(channel: (from: string, to: string) => Channel): Promise<void> {
    this.#server.on("connection", (inbound) => {
      const outbound = dial({ port: this.targetPort, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
      inbound.setNoDelay(true);
      const flows = [
        new Flow(inbound, outbound, channel(this.from, this.to)),
        new Flow(outbound, inbound, channel(this.to, this.from)),
      ];
      const connection = { sockets: [inbound, outbound], flows };
      this.#connections.add(connection);
      const end = () => {
        // Pass on the reset of a node that is gone. A cut does not hold back a reset, because no test needs that.
        reset(inbound);
        reset(outbound);
        this.#connections.delete(connection);
      };
      for (const socket of connection.sockets) {
        socket.on("error", end);
        socket.on("close", () => {
          if (inbound.destroyed && outbound.destroyed) this.#connections.delete(connection);
        });
      }
    });
    return new Promise((resolve, reject) => {
      this.#server.on("error", reject);
      this.#server.listen(0, "127.0.0.1", resolve);
    });
  }

  /** Forwards the data that is due, optionally only on the given channels. */
  pump(channels?: readonly Channel[]): void {
    for (const { flows } of this.#connections)
      for (const flow of flows) if (channels === undefined || channels.includes(flow.channel)) flow.pump();
  }

  resetConnections(): void {
    for (const { sockets } of this.#connections) sockets.forEach(reset);
    this.#connections.clear();
  }

  close(): Promise<void> {
    this.resetConnections();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }
}

/**
 * Node.js cannot reset a socket whose shutdown is in progress: it would leak the socket, and spin when the process
 * exits.
 */
function reset(socket: Socket): void {
  if (socket.writableEnded && !socket.writableFinished) socket.destroy();
  else socket.resetAndDestroy();
}

const maxBufferedBytes = 1 << 20;

/** One direction of one connection. Forwards chunks in order, each when the channel's faults allow it. */
class Flow {
  readonly channel: Channel;
  readonly #source: Socket;
  readonly #target: Socket;
  /** `jitterFraction` is the chunk's share of the maximum jitter. */
  readonly #buffered: { readonly chunk: Buffer; readonly arrivedAt: number; readonly jitterFraction: number }[] = [];
  #bufferedBytes = 0;
  #ended = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(source: Socket, target: Socket, channel: Channel) {
    this.#source = source;
    this.#target = target;
    this.channel = channel;
    source.on("data", (chunk: Buffer) => {
      this.channel.onBytes?.(chunk);
      this.#buffered.push({ chunk, arrivedAt: performance.now(), jitterFraction: Math.random() });
      this.#bufferedBytes += chunk.length;
      if (this.#bufferedBytes > maxBufferedBytes) source.pause();
      this.pump();
    });
    source.on("end", () => {
      this.#ended = true;
      this.pump();
    });
    source.on("close", () => clearTimeout(this.#timer));
    target.on("drain", () => this.pump());
  }

  /** Forwards all chunks that are due. */
  pump(): void {
    clearTimeout(this.#timer);
    const { isCut, delayMs, jitterMs } = this.channel;
    if (isCut || this.#target.destroyed) return;
    for (let first = this.#buffered[0]; first !== undefined; first = this.#buffered[0]) {
      const waitMs = first.arrivedAt + delayMs + first.jitterFraction * jitterMs - performance.now();
      if (waitMs > 0) {
        this.#timer = setTimeout(() => this.pump(), waitMs);
        return;
      }
      this.#buffered.shift();
      this.#bufferedBytes -= first.chunk.length;
      if (!this.#target.write(first.chunk)) return; // resumes on "drain"
    }
    if (this.#bufferedBytes <= maxBufferedBytes) this.#source.resume();
    if (this.#ended && !this.#target.writableEnded) this.#target.end();
  }
}
