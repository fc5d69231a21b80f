/** Writes JSON whose lists are still being read, so that a long list costs neither a stall nor its size in memory. */

import type { OutgoingHttpHeaders } from "node:http";
import { Readable } from "node:stream";
import { constants, createGzip } from "node:zlib";
import type { Clock } from "../../base/clock.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import type { Exchange } from "../exchange.ts";
import { jsonHeaders, responseIdleMs, securityHeaders, sendCompressed, varyBy } from "../response.ts";
import { sendChunks } from "./send-bytes.ts";

type Source<Item> = Iterable<Item> | AsyncIterable<Item>;

/** Stands for an array or an object, as the whole document or as a field of it. `jsonArray` and `jsonObject` make one. */
export class LongJson<Json = unknown> {
  /** Only carries the type. */
  declare readonly json?: Json;
  readonly brackets: "[]" | "{}";
  readonly members: AsyncIterable<string>;

  constructor(brackets: "[]" | "{}", members: AsyncIterable<string>) {
    this.brackets = brackets;
    this.members = members;
  }
}

/** A document's fields are written in order, so a function is called after the lists before it have ended. */
export type WithLongLists<Json> = {
  readonly [Name in keyof Json]: Json[Name] | LongJson<Json[Name]> | (() => Json[Name]);
};

export function jsonArray<Item, Json>(
  items: Source<Item>,
  jsonOf: (item: Item) => Json | Promise<Json>,
): LongJson<Json[]> {
  return new LongJson(
    "[]",
    textsOf(items, async (item) => JSON.stringify(await jsonOf(item))),
  );
}

export function jsonObject<Item>(items: Source<Item>, fieldOf: (item: Item) => readonly [string, unknown]): LongJson {
  return new LongJson(
    "{}",
    textsOf(items, (item) =>
      fieldOf(item)
        .map((each) => JSON.stringify(each))
        .join(":"),
    ),
  );
}

async function* textsOf<Item>(
  items: Source<Item>,
  textOf: (item: Item) => string | Promise<string>,
): AsyncGenerator<string, void> {
  for await (const item of items) yield textOf(item);
}

const chunkLength = 512 * 1024;

/** Yields the document in at least one chunk. */
export async function* jsonChunks(clock: Clock, document: unknown): AsyncGenerator<Buffer, void> {
  const pacer = new Pacer(clock);
  let text = "";
  for await (const piece of piecesOf(document)) {
    if (text.length >= chunkLength) {
      yield Buffer.from(text);
      text = "";
    }
    text += piece;
    await pacer.next();
  }
  yield Buffer.from(text);
}

async function* piecesOf(value: unknown): AsyncGenerator<string, void> {
  let separator = "";
  if (value instanceof LongJson) {
    yield value.brackets.charAt(0);
    for await (const member of value.members) {
      yield separator + member;
      separator = ",";
    }
    yield value.brackets.charAt(1);
  } else if (value instanceof Object && Object.values(value).some((field) => field instanceof LongJson)) {
    yield "{";
    for (const [name, given] of Object.entries(value)) {
      const field: unknown = typeof given === "function" ? given() : given;
      if (field === undefined) continue;
      yield `${separator}${JSON.stringify(name)}:`;
      yield* piecesOf(field);
      separator = ",";
    }
    yield "}";
  } else yield JSON.stringify(value);
}

/** Responds with status 200. A document of one chunk goes to `sendWhole`, and a longer one is streamed. */
export function sendLongJson(
  exchange: Exchange,
  document: unknown,
  headers: OutgoingHttpHeaders,
  sendWhole: (body: Buffer) => void,
): Promise<void> {
  return sendByLength(jsonChunks(exchange.clock, document), sendWhole, (chunks) =>
    stream(exchange, chunks, 200, headers),
  );
}

/** Like `sendLongJson`, but compresses the body if the client accepts that. Never use it for secrets (BREACH attack). */
export function sendCompressedLongJson(exchange: Exchange, document: unknown): Promise<void> {
  return sendCompressedChunks(exchange, jsonChunks(exchange.clock, document), 200, jsonHeaders);
}

/** Like `sendCompressedLongJson`, for a document of any format in at least one chunk. */
export function sendCompressedChunks(
  exchange: Exchange,
  document: AsyncGenerator<Buffer, void>,
  status: number,
  headers: OutgoingHttpHeaders,
): Promise<void> {
  const sendWhole = (body: Buffer) => sendCompressed(exchange, { status, headers, body });
  return sendByLength(document, sendWhole, (chunks) => {
    varyBy(exchange.response, "Accept-Encoding");
    if (exchange.request.acceptsEncodings("gzip") === false) return stream(exchange, chunks, status, headers);
    // The middleware behind `sendCompressed` would keep a listener for each wait for the client.
    const gzipped = Readable.from(chunks, { objectMode: false }).compose(createGzip({ level: constants.Z_BEST_SPEED }));
    return stream(exchange, gzipped, status, { ...headers, "Content-Encoding": "gzip" });
  });
}

function stream(
  exchange: Exchange,
  chunks: AsyncIterable<Buffer>,
  status: number,
  headers: OutgoingHttpHeaders,
): Promise<void> {
  return sendChunks(exchange, chunks, { ...securityHeaders, ...headers }, responseIdleMs, status);
}

async function sendByLength(
  rest: AsyncGenerator<Buffer, void>,
  sendWhole: (body: Buffer) => void,
  sendStreamed: (chunks: AsyncIterable<Buffer>) => Promise<void>,
): Promise<void> {
  const first = (await rest.next()).value as Buffer;
  const second = await rest.next();
  if (second.done === true) return sendWhole(first);
  async function* all(...start: readonly Buffer[]): AsyncGenerator<Buffer, void> {
    yield* start;
    yield* rest;
  }
  await sendStreamed(all(first, second.value));
}
