import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { sha256Hex } from "../../../../node/api/s3/auth/canonical-request.ts";
import { type SigningKey, signChunk, signingKey, signTrailer } from "../../../../node/api/s3/auth/signature-v4.ts";
import { type ChunkedBody, decodeChunks } from "../../../../node/api/s3/body/chunked-body.ts";
import { ObjectBody } from "../../../../node/api/s3/body/object-body.ts";
import { copyTransient } from "../../../../node/base/transient-buffers.ts";
import { BodyReader } from "../../../../node/service/deposit/body-reader.ts";
import { countHashedBytes } from "../../../support/hashed-bytes.ts";
import { refusedWith } from "../support/responses.ts";

const scope = { date: "20261220", region: "us-east-1" };
const signing: SigningKey = {
  key: signingKey("secret", scope),
  signedAt: "20261220T101500Z",
  scope,
  seed: "0".repeat(64),
};

/** Encodes an aws-chunked body as an SDK does. */
function wrap(chunks: readonly string[], { trailer = "", isSigned = true } = {}): string {
  let before = signing.seed;
  const head = (chunk: string): string => {
    const size = Buffer.byteLength(chunk).toString(16);
    if (!isSigned) return size;
    before = signChunk(signing, before, sha256Hex(chunk));
    return `${size};chunk-signature=${before}`;
  };
  const body = chunks.map((chunk) => `${head(chunk)}\r\n${chunk}\r\n`).join("");
  const last = `${head("")}\r\n`;
  if (trailer === "") return `${body}${last}\r\n`;
  const proof = isSigned ? `x-amz-trailer-signature:${signTrailer(signing, before, `${trailer}\n`)}\r\n` : "";
  return `${body}${last}${trailer}\r\n${proof}\r\n`;
}

async function decode(
  text: string,
  { pieceBytes = text.length, ...options }: Partial<ChunkedBody> & { pieceBytes?: number } = {},
) {
  let trailer: ReadonlyMap<string, string> = new Map();
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < text.length; at += pieceBytes) yield Buffer.from(text.slice(at, at + pieceBytes));
  }
  const onTrailer = (fields: ReadonlyMap<string, string>) => {
    trailer = fields;
  };
  const body = { bytes: pieces(), signing, hasTrailer: false, decodedBytes: undefined, onTrailer, ...options };
  const read: Uint8Array[] = [];
  for await (const piece of decodeChunks(body)) read.push(piece);
  return { text: Buffer.concat(read).toString(), trailer: Object.fromEntries(trailer) };
}

test("S3 chunks: a body decodes correctly however the network splits it", async () => {
  const body = wrap(["hello ", "wor\r\nld"]);
  for (const pieceBytes of [1, 2, 7, 64, 10_000]) {
    const { text } = await decode(body, { pieceBytes, decodedBytes: 13 });
    assert.equal(text, "hello wor\r\nld");
  }
});

test("S3 chunks: the trailer is reported, signed or not", async () => {
  const trailer = "x-amz-checksum-crc32:NhCmhg==";
  for (const isSigned of [true, false]) {
    const options = { hasTrailer: true, signing: isSigned ? signing : undefined };
    const read = await decode(wrap(["hello"], { trailer, isSigned }), options);
    assert.deepEqual(read, { text: "hello", trailer: { "x-amz-checksum-crc32": "NhCmhg==" } });
  }
});

test("S3 chunks: a changed byte, a changed trailer and a chunk without its signature are refused", async () => {
  const body = wrap(["hello", "world"]);
  await assert.rejects(decode(body.replace("world", "w0rld")), refusedWith("SignatureDoesNotMatch"));
  await assert.rejects(decode(wrap(["hello"], { isSigned: false })), refusedWith("SignatureDoesNotMatch"));
  const signed = wrap(["hello"], { trailer: "x-amz-checksum-crc32:NhCmhg==" }).replace("NhCmhg", "AAAAAA");
  await assert.rejects(decode(signed, { hasTrailer: true }), refusedWith("SignatureDoesNotMatch"));
});

test("S3 chunks: a body that is truncated or differs from its declared length is refused", async () => {
  const body = wrap(["hello", "world"]);
  const end = body.lastIndexOf("0;chunk-signature");
  for (const length of [10, 95, end, end + 5])
    await assert.rejects(decode(body.slice(0, length)), refusedWith("IncompleteBody"));
  for (const decodedBytes of [9, 11])
    await assert.rejects(decode(body, { decodedBytes }), refusedWith("IncompleteBody"));
});

test("S3 chunks: an oversized trailer is refused instead of being buffered", async () => {
  const fields = Array.from({ length: 1000 }, (_, at) => `x-${at}:value`).join("\r\n");
  const body = wrap(["a cat"], { trailer: fields, isSigned: false });
  await assert.rejects(decode(body, { signing: undefined, hasTrailer: true }), refusedWith("InvalidRequest"));
});

test("S3 chunks: a large body is refused if any chunk differs from its signature, although a worker hashes them", async (t) => {
  const chunks = [...Array.from({ length: 20 }, (_, at) => `<${at}>`.padEnd(65_536, "x")), "<last>"];
  const decodedBytes = chunks.join("").length;
  const deposit = async (text: string) => {
    const headers = { "x-amz-decoded-content-length": `${decodedBytes}` };
    const bytes = Readable.from([Buffer.from(text)]);
    const body = new ObjectBody({ headers, payload: "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", signing, bytes });
    const reader = new BodyReader(
      { body, declaredBytes: decodedBytes, declaredSha256: undefined, metadata: {} },
      decodedBytes,
    );
    return await reader.drain().finally(() => void reader.close());
  };
  const [text, sha256] = [wrap(chunks), sha256Hex(chunks.join(""))];
  const hashedBytes = countHashedBytes(t);
  assert.equal((await deposit(text)).sha256, sha256);
  assert.ok(hashedBytes() < 20_000, `${hashedBytes()} bytes were hashed on the event loop`);
  for (const mark of ["<0>", "<11>", "<19>", "<last>"])
    await assert.rejects(deposit(text.replace(mark, mark.replace("<", "("))), /signature of a chunk does not match/);
});

test("S3 chunks: the framing of transient pieces is removed in place, and a refused body closes its source", async () => {
  const chunks = ["a".repeat(20_000), "b", "c".repeat(50_000)];
  const text = wrap(chunks);
  let isClosed = false;
  async function* pieces(source: string, pieceBytes: number): AsyncGenerator<Uint8Array> {
    try {
      for (let at = 0; at < source.length; at += pieceBytes)
        yield copyTransient(Buffer.from(source.slice(at, at + pieceBytes)));
    } finally {
      isClosed = true;
    }
  }
  for (const pieceBytes of [20_080, 20_090, 33_000, text.length])
    assert.equal((await decode(text, { bytes: pieces(text, pieceBytes) })).text, chunks.join(""));
  isClosed = false;
  await assert.rejects(decode(text, { bytes: pieces(text.replace("aaa", "aba"), 33_000) }));
  assert.ok(isClosed);
});

test("S3 chunks: a piece with very many tiny chunks does not keep other requests waiting", async () => {
  let ticks = 0;
  const ticking = setInterval(() => (ticks += 1), 0);
  const text = wrap(Array<string>(50_000).fill("x"), { isSigned: false });
  const decoded = await decode(text, { signing: undefined }).finally(() => clearInterval(ticking));
  assert.equal(decoded.text, "x".repeat(50_000));
  assert.ok(ticks > 0);
});
