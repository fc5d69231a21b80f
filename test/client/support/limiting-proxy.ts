/** An HTTP proxy in front of a node that refuses or ends requests, as Cloudflare and Traefik do. */

import { createServer, request as forward, type IncomingMessage } from "node:http";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";

/** The proxy's own response. It comes at once, after a part of the body has passed, or in place of the node's. */
export interface Interference {
  readonly status: number;
  readonly after?: number | "response";
}

export interface SeenRequest {
  readonly method: string;
  readonly path: string;
  readonly sizeBytes: number;
}

/** Starts the proxy, which stops when the test ends. `seen` lists every request that has reached it. */
export async function startLimitingProxy(port: number, decide: (request: SeenRequest) => Interference | undefined) {
  const seen: SeenRequest[] = [];
  const server = createServer((request, response) => {
    const { method = "", url: path = "", headers } = request;
    const summary = { method, path, sizeBytes: Number(headers["content-length"] ?? 0) };
    seen.push(summary);
    const interference = decide(summary);
    const { status = 502, after } = interference ?? {};
    const interfere = () => void response.writeHead(status).end("from the proxy");
    if (interference !== undefined && after === undefined) return void request.resume().on("end", interfere);
    const upstream = forward({ host: "127.0.0.1", port, method, path, headers, agent: false }, (answer) => {
      if (after === undefined) answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
      else answer.resume().on("end", () => after === "response" && interfere());
    });
    upstream.on("error", () => after === undefined && response.destroy());
    if (typeof after !== "number") return void request.pipe(upstream);
    void firstBytes(request, after).then((bytes) => {
      upstream.write(bytes, () => upstream.socket?.end());
      upstream.on("close", interfere);
    });
  });
  return { url: `http://127.0.0.1:${await listenOnFreePort(server)}`, seen };
}

async function firstBytes(request: IncomingMessage, count: number): Promise<Buffer> {
  return Buffer.concat(await request.toArray()).subarray(0, count);
}
