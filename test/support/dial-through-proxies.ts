// Preloaded into each node of a proxied cluster: redirects every connection to a peer port through the proxy for that
// pair of nodes. The node's code, its configuration and the addresses in the catalog stay unchanged.
import { type NetConnectOpts, Socket } from "node:net";

/** Peer port → port of the proxy, on this machine. */
const proxies = JSON.parse(process.env["DEPOSITO_TEST_DIAL"] ?? "{}") as Readonly<Record<string, number>>;

type Connect = (this: Socket, ...args: unknown[]) => Socket;
const original = Object.getOwnPropertyDescriptor(Socket.prototype, "connect")?.value as Connect;

function redirect(target: unknown): unknown {
  const options = target as NetConnectOpts;
  if (typeof options !== "object" || options === null || !("port" in options)) return target;
  const proxy = proxies[String(options.port)];
  return proxy === undefined ? target : { ...options, port: proxy };
}

Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
  // net.connect() passes its arguments as one array that is tagged with a symbol. Change it in place to keep the tag.
  const [first] = args;
  if (Array.isArray(first)) first[0] = redirect(first[0]);
  else args[0] = redirect(first);
  return original.apply(this, args);
} as typeof Socket.prototype.connect;
