/** A minimal HTTP client on a raw socket, for malformed, partial and pipelined requests. */

import { once } from "node:events";
import type { Server } from "node:http";
import { connect, type Socket } from "node:net";
import { after } from "node:test";
import { promisify } from "node:util";
import { until } from "../../support/until.ts";
import type { ReceivedResponse } from "./problem-assertions.ts";

/** A bare socket to a server, for requests that no HTTP library would send. */
export class RawConnection {
  readonly socket: Socket;
  #received = "";
  #ended = false;
  #wake: (() => void) | undefined;

  private constructor(socket: Socket) {
    this.socket = socket;
    const wake = (): void => this.#wake?.();
    socket.setEncoding("latin1");
    socket.on("data", (text: string) => {
      this.#received += text;
      wake();
    });
    // A reset counts as a normal close, because tests only check what arrived before it.
    const ended = (): void => {
      this.#ended = true;
      wake();
    };
    socket.on("end", ended).on("error", ended).on("close", ended);
  }

  /** Opens a connection that is closed after the calling test, suite or file. */
  static async open(port: number, options: { readonly allowHalfOpen?: boolean } = {}): Promise<RawConnection> {
    const socket = connect({ port, host: "127.0.0.1", ...options });
    await once(socket, "connect");
    after(() => socket.destroy());
    return new RawConnection(socket);
  }

  write(text: string | Uint8Array): void {
    this.socket.write(text);
  }

  /** Returns everything received, once it contains `marker` or the connection has closed. */
  async until(marker: string): Promise<string> {
    while (!this.#received.includes(marker) && !this.#ended) await this.#waitForData();
    return this.#received;
  }

  /** Consumes and returns the next complete response. A body must have a `Content-Length`. */
  async reply(request: { readonly method?: "HEAD" } = {}): Promise<ReceivedResponse> {
    for (;;) {
      const complete = takeResponse(this.#received, request.method !== "HEAD");
      if (complete !== undefined) {
        this.#received = this.#received.slice(complete.length);
        return complete.reply;
      }
      if (this.#ended) throw new Error(`the connection closed after ${JSON.stringify(this.#received)}`);
      await this.#waitForData();
    }
  }

  /** Waits until the other side closes the connection. Returns the data that was not consumed. */
  async closed(): Promise<string> {
    while (!this.#ended) await this.#waitForData();
    this.socket.destroy();
    return this.#received;
  }

  #waitForData(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}

/** Sends raw data on a new connection and returns the first response. */
export async function rawRequest(port: number, text: string | Uint8Array): Promise<ReceivedResponse> {
  const connection = await RawConnection.open(port);
  connection.write(text);
  try {
    return await connection.reply(String(text).startsWith("HEAD ") ? { method: "HEAD" } : {});
  } finally {
    connection.socket.destroy();
  }
}

/** Joins lines into a request head, including the final empty line. */
export function head(...lines: readonly string[]): string {
  return `${lines.join("\r\n")}\r\n\r\n`;
}

/** Resolves when the server has no open connections. */
export async function waitForNoConnections(server: Server): Promise<void> {
  const count = promisify(server.getConnections.bind(server));
  await until("no connection is open", async () => (await count()) === 0);
}

function takeResponse(text: string, hasBody: boolean): { reply: ReceivedResponse; length: number } | undefined {
  const end = text.indexOf("\r\n\r\n");
  if (end === -1) return undefined;
  const [statusLine = "", ...lines] = text.slice(0, end).split("\r\n");
  const headers = Object.fromEntries(
    lines.map((line) => {
      const colon = line.indexOf(":");
      return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
    }),
  );
  const length = end + 4 + (hasBody ? Number(headers["content-length"] ?? 0) : 0);
  if (text.length < length) return undefined;
  const status = Number(statusLine.split(" ")[1]);
  return { reply: { status, headers, text: text.slice(end + 4, length) }, length };
}
