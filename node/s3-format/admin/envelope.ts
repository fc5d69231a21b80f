/**
 * The encryption of the bodies that carry secrets in MinIO's admin API. The key is derived from the caller's secret.
 *
 *   salt (32) │ cipher (1) │ nonce (8) │ chunk (16 KiB) tag (16) │ … │ last chunk (up to 16 KiB) tag (16)
 *
 * Chunk n, counted from 1, has the nonce followed by n. Its additional data is a byte that marks the last chunk, and
 * the tag of an empty chunk 0. So chunks cannot be reordered or cut off.
 */

import crypto from "node:crypto";
import { promisify } from "node:util";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { type OnAbort, Semaphore } from "../../base/flow/semaphore.ts";
import type { RandomSource } from "../../base/random-source.ts";

const saltBytes = 32;
const headerBytes = saltBytes + 1 + 8;
const chunkBytes = 16 * 1024;
const tagBytes = 16;
/** Indexed by the header's cipher byte. Both have the same interface. */
const ciphers = ["aes-256-gcm", "chacha20-poly1305"] as readonly crypto.CipherGCMTypes[];
const cost = { passes: 1, memory: 64 * 1024, parallelism: 4, tagLength: 32 };

/** Whose request needs a key. */
export interface Caller {
  readonly clientId: string;
  readonly secret: string;
  readonly onAbort?: OnAbort | undefined;
}

/** Call it only for a request whose signature was verified: each envelope costs 64 MiB and about 0.1 s of CPU time. */
export class Envelopes {
  /** One derivation at a time, because it takes one of the threads that also serve the disk. */
  readonly #deriving: Semaphore;
  readonly #random: RandomSource;

  constructor({ clock, random }: { readonly clock: Clock; readonly random: RandomSource }) {
    this.#deriving = new Semaphore(1, clock);
    this.#random = random;
  }

  /** @throws {DepositoError} `upload-aborted` */
  async seal(plain: Buffer, caller: Caller): Promise<Buffer> {
    const header = this.#random.secret(headerBytes);
    header[saltBytes] = 0;
    const stream = new ChunkStream("aes-256-gcm", await this.#derive(header, caller), nonceOf(header));
    return Buffer.concat([header, ...split(plain, chunkBytes).map((...chunk) => stream.seal(...chunk))]);
  }

  /** @throws {DepositoError} `invalid-body`, and as `seal` */
  async open(sealed: Buffer, caller: Caller): Promise<Buffer> {
    const cipher = ciphers[sealed[saltBytes] ?? -1];
    if (cipher === undefined || sealed.length < headerBytes + tagBytes)
      throw new DepositoError("invalid-body", "the body must be encrypted with Argon2id, and AES-GCM or ChaCha20");
    const key = await this.#derive(sealed, caller);
    try {
      return openChunks(cipher, key, nonceOf(sealed), sealed.subarray(headerBytes));
    } catch (cause) {
      const message = "the body is damaged, or was not encrypted with the secret that signed the request";
      throw new DepositoError("invalid-body", message, { cause });
    }
  }

  async #derive(header: Buffer, { clientId, secret, onAbort }: Caller): Promise<Buffer> {
    const release = await this.#deriving.acquire(clientId, 1, { onAbort });
    const parameters = { ...cost, message: secret, nonce: header.subarray(0, saltBytes) };
    return await promisify(crypto.argon2)("argon2id", parameters).finally(release);
  }
}

/** Decrypts what follows the header. MinIO's encrypted settings have the same chunks. @throws if one is not authentic */
export function openChunks(cipher: crypto.CipherGCMTypes, key: Buffer, nonce: Buffer, chunks: Buffer): Buffer {
  const stream = new ChunkStream(cipher, key, nonce);
  return Buffer.concat(split(chunks, chunkBytes + tagBytes).map((...chunk) => stream.open(...chunk)));
}

function nonceOf(header: Buffer): Buffer {
  return header.subarray(saltBytes + 1, headerBytes);
}

class ChunkStream {
  readonly #cipher: crypto.CipherGCMTypes;
  readonly #key: Buffer;
  readonly #nonce: Buffer;
  readonly #streamTag: Buffer;

  constructor(cipher: crypto.CipherGCMTypes, key: Buffer, nonce: Buffer) {
    this.#cipher = cipher;
    this.#key = key;
    this.#nonce = nonce;
    const empty = crypto.createCipheriv(cipher, key, this.#nonceOf(0), { authTagLength: tagBytes });
    empty.final();
    this.#streamTag = empty.getAuthTag();
  }

  seal(chunk: Buffer, index: number, all: readonly Buffer[]): Buffer {
    const cipher = crypto.createCipheriv(this.#cipher, this.#key, this.#nonceOf(index + 1), {
      authTagLength: tagBytes,
    });
    cipher.setAAD(this.#additionalData(index === all.length - 1));
    return Buffer.concat([cipher.update(chunk), cipher.final(), cipher.getAuthTag()]);
  }

  /** @throws if the chunk is not authentic */
  open(chunk: Buffer, index: number, all: readonly Buffer[]): Buffer {
    const nonce = this.#nonceOf(index + 1);
    const decipher = crypto.createDecipheriv(this.#cipher, this.#key, nonce, { authTagLength: tagBytes });
    decipher.setAAD(this.#additionalData(index === all.length - 1)).setAuthTag(chunk.subarray(-tagBytes));
    return Buffer.concat([decipher.update(chunk.subarray(0, -tagBytes)), decipher.final()]);
  }

  #nonceOf(number: number): Buffer {
    const counter = Buffer.alloc(4);
    counter.writeUInt32LE(number);
    return Buffer.concat([this.#nonce, counter]);
  }

  #additionalData(isLast: boolean): Buffer {
    return Buffer.concat([Buffer.of(isLast ? 0x80 : 0), this.#streamTag]);
  }
}

/** Returns at least one piece. */
function split(bytes: Buffer, sizeBytes: number): readonly Buffer[] {
  const length = Math.max(1, Math.ceil(bytes.length / sizeBytes));
  return Array.from({ length }, (_, index) => bytes.subarray(index * sizeBytes, (index + 1) * sizeBytes));
}
