/** The load generator's minimal HTTP/1.1 response parser. It finds only the status and the end of each response. */

const headEnd = Buffer.from("\r\n\r\n");
const lastChunk = Buffer.from("0\r\n\r\n");
const empty = Buffer.alloc(0);

/**
 * Assumes one request in flight. Chunked bodies in the benchmark are JSON without line breaks, so the last chunk can be
 * recognised by its bytes alone.
 */
export class ResponseParser {
  status = 0;
  /** The header bytes received so far; undefined while reading a body. */
  #head: Buffer | undefined = empty;
  /** The body bytes still expected; undefined for a chunked body. */
  #remainingBytes: number | undefined;
  #tail = empty;

  /** @returns whether the response is complete. If so, the next packet starts a new response. */
  feed(packet: Buffer): boolean {
    let body = packet;
    if (this.#head !== undefined) {
      const bytes = this.#head.length === 0 ? packet : Buffer.concat([this.#head, packet]);
      const end = bytes.indexOf(headEnd);
      if (end < 0) {
        this.#head = Buffer.from(bytes);
        return false;
      }
      this.#readHead(bytes.toString("latin1", 0, end));
      this.#head = undefined;
      body = bytes.subarray(end + headEnd.length);
    }
    if (!this.#endsWith(body)) return false;
    this.#head = empty;
    return true;
  }

  #readHead(head: string): void {
    this.status = Number(head.slice(9, 12));
    const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
    this.#remainingBytes = length === undefined ? (this.status === 204 ? 0 : undefined) : Number(length);
    this.#tail = empty;
  }

  #endsWith(body: Buffer): boolean {
    if (this.#remainingBytes !== undefined) {
      this.#remainingBytes -= body.length;
      if (this.#remainingBytes < 0) throw new Error("the response is longer than its Content-Length");
      return this.#remainingBytes === 0;
    }
    this.#tail = Buffer.concat([this.#tail, body]).subarray(-lastChunk.length);
    return this.#tail.equals(lastChunk);
  }
}
