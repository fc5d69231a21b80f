import assert from "node:assert/strict";
import { test } from "node:test";
import { ResponseParser } from "../../bench/load/response-parser.ts";

/** Feeds a response in packets of `packetBytes`. Returns a status for each packet that completes it, NaN if early. */
function feed(parser: ResponseParser, response: string, packetBytes: number): readonly number[] {
  const bytes = Buffer.from(response);
  const packets = Math.ceil(bytes.length / packetBytes);
  return Array.from({ length: packets }, (_, at) => bytes.subarray(at * packetBytes, (at + 1) * packetBytes)).flatMap(
    (packet, at) => (parser.feed(packet) ? [at === packets - 1 ? parser.status : Number.NaN] : []),
  );
}

test("Load generator: a response is complete at its last byte, however it is split into packets", () => {
  const responses = [
    ["HTTP/1.1 201 Created\r\nContent-Length: 5\r\n\r\nhello", 201],
    ["HTTP/1.1 204 No Content\r\nX: y\r\n\r\n", 204],
    ["HTTP/1.1 200 OK\r\ncontent-length:0\r\n\r\n", 200],
    ["HTTP/1.1 503 Busy\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n", 503],
  ] as const;
  for (const packetBytes of [1, 3, 7, 1000]) {
    const parser = new ResponseParser();
    for (const [response, status] of responses) assert.deepEqual(feed(parser, response, packetBytes), [status]);
  }
});

test("Load generator: a response that is longer than its Content-Length is an error", () => {
  assert.throws(() => feed(new ResponseParser(), "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhello", 1000), /longer/);
});
