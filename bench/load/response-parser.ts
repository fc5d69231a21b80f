const headEnd = Buffer.from("\r\n\r\n");
const lastChunk = Buffer.from("0\r\n\r\n");
const empty = Buffer.alloc(0);

/**
 * Finds the status and the end of one HTTP/1.1 answer after the other, on a connection that has one request under way. Bodies in
 * chunks are JSON here, in which no line break stands: the last chunk is found by its bytes alone.
 */
export class ResponseParser {
  status = 0;
  /** What has come of a head; undefined in a body. */
  #head: Buffer | undefined = empty;
  /** Of the body; undefined when it comes in chunks. */
  #remainingBytes: number | undefined;
  #tail = empty;

  /** @returns whether the answer is complete; then the next packet begins another one. */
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
      if (this.#remainingBytes < 0) throw new Error("an answer is longer than it said");
      return this.#remainingBytes === 0;
    }
    this.#tail = Buffer.concat([this.#tail, body]).subarray(-lastChunk.length);
    return this.#tail.equals(lastChunk);
  }
}
