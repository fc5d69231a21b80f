/**
 * The load generator's minimal HTTP/1.1 client. It uses a raw socket, because it shares the CPU with the system being
 * measured.
 */

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { ResponseParser } from "./response-parser.ts";

const readBytes = 256 * 1024;

/** A keep-alive connection with at most one request in flight. */
export class Connection {
  readonly #socket: Socket;
  readonly #parser = new ResponseParser();
  #pending: PromiseWithResolvers<number> | undefined;
  #error: Error | undefined;

  private constructor(url: URL) {
    const buffer = Buffer.allocUnsafe(readBytes);
    const options = {
      host: url.hostname,
      port: Number(url.port),
      noDelay: true,
      onread: { buffer, callback: (length: number) => this.#read(buffer.subarray(0, length)) },
    };
    this.#socket = url.protocol === "https:" ? connectTls(options) : connect(options);
    this.#socket.on("error", (error) => this.#fail(error));
    this.#socket.on("close", () => this.#fail(new Error(`${url.host} closed the connection`)));
  }

  /** @throws if nothing listens at `url`. */
  static async open(url: string): Promise<Connection> {
    const connection = new Connection(new URL(url));
    await once(connection.#socket, "connect");
    return connection;
  }

  /**
   * Sends a request, and resolves with the status once the whole response has arrived.
   * @throws if the connection breaks.
   */
  async exchange(request: readonly Uint8Array[]): Promise<number> {
    if (this.#error !== undefined) throw this.#error;
    this.#pending = Promise.withResolvers();
    this.#socket.cork();
    for (const part of request) this.#socket.write(part);
    this.#socket.uncork();
    return await this.#pending.promise;
  }

  /** Like `exchange`, but throws unless the request succeeds. It then closes the connection, as a server may. */
  async send(request: readonly Uint8Array[]): Promise<void> {
    try {
      const status = await this.exchange(request);
      if (status >= 300) throw new Error(`status ${status}`);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** False once either side has closed it. Servers close idle connections. */
  get isOpen(): boolean {
    return this.#socket.writable;
  }

  /** A request in flight fails with `reason`. */
  close(reason?: Error): void {
    this.#socket.destroy(reason);
  }

  #read(packet: Buffer): boolean {
    try {
      if (this.#parser.feed(packet)) this.#pending?.resolve(this.#parser.status);
    } catch (error) {
      this.#fail(error as Error);
    }
    return true;
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.#pending?.reject(error);
  }
}
