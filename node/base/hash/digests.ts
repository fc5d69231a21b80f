/**
 * One incremental interface for all supported checksum and hash algorithms, used to compute several digests of a body
 * in one pass.
 */

import { createHash, type Hash } from "node:crypto";
import { crc32 } from "./crc32.ts";
import { crc32c } from "./crc32c.ts";
import { Crc64Nvme } from "./crc64nvme.ts";

export type DigestAlgorithm = "crc32" | "crc32c" | "crc64nvme" | "sha1" | "sha256" | "sha512" | "md5";

/** Hex digests by algorithm. */
export type Digests = Readonly<Partial<Record<DigestAlgorithm, string>>>;

/** Computes several digests of the same bytes. An algorithm that is listed twice is computed once. */
export class RunningDigests {
  readonly #running: readonly { readonly algorithm: DigestAlgorithm; readonly running: RunningChecksum }[];

  constructor(algorithms: readonly DigestAlgorithm[]) {
    this.#running = [...new Set(algorithms)].map((algorithm) => ({ algorithm, running: createChecksum(algorithm) }));
  }

  update(bytes: Uint8Array): void {
    for (const { running } of this.#running) running.update(bytes);
  }

  digests(): Digests {
    const digests: Partial<Record<DigestAlgorithm, string>> = {};
    for (const { algorithm, running } of this.#running) digests[algorithm] = running.digest().toString("hex");
    return digests;
  }
}

/** Bytes `[start, end)` of a body. */
export interface Section {
  readonly start: number;
  readonly end: number;
}

/**
 * Asks for the SHA-256 of a section whose bytes are still to come. Sections are not empty, ascend and do not overlap.
 * If `check` throws, the hashing of the whole body fails with that error.
 */
export type SectionHasher = (section: Section, check: (sha256: string) => void) => void;

/** Computes the SHA-256 of sections of a stream of bytes. */
export class SectionDigests {
  readonly #sections: Section[] = [];
  #position = 0;
  #hash: Hash | undefined;

  /** Adds more sections and the next bytes. Returns the hex digests of the sections that end within these bytes. */
  update(sections: readonly Section[], bytes: Uint8Array): readonly string[] {
    for (const section of sections) this.#sections.push(section);
    const from = this.#position;
    this.#position += bytes.length;
    const digests: string[] = [];
    for (const { start, end } of this.#sections) {
      if (start >= this.#position) break;
      this.#hash ??= createHash("sha256");
      this.#hash.update(bytes.subarray(Math.max(0, start - from), end - from));
      if (end > this.#position) break;
      digests.push(this.#hash.digest("hex"));
      this.#hash = undefined;
    }
    this.#sections.splice(0, digests.length);
    return digests;
  }
}

/** A checksum that is computed incrementally. */
export interface RunningChecksum {
  update(bytes: Uint8Array): void;
  digest(): Buffer;
}

class RunningCrc implements RunningChecksum {
  readonly #next: (bytes: Uint8Array, seed: number) => number;
  #value = 0;

  constructor(next: (bytes: Uint8Array, seed: number) => number) {
    this.#next = next;
  }

  update(bytes: Uint8Array): void {
    this.#value = this.#next(bytes, this.#value);
  }

  digest(): Buffer {
    const digest = Buffer.allocUnsafe(4);
    digest.writeUInt32BE(this.#value);
    return digest;
  }
}

/** Caches the digest, because a deposit that is proposed again reads it a second time. */
class RunningHash implements RunningChecksum {
  readonly #hash: Hash;
  #digest: Buffer | undefined;

  constructor(algorithm: string) {
    this.#hash = createHash(algorithm);
  }

  update(bytes: Uint8Array): void {
    this.#hash.update(bytes);
  }

  digest(): Buffer {
    return (this.#digest ??= this.#hash.digest());
  }
}

export function createChecksum(algorithm: DigestAlgorithm): RunningChecksum {
  switch (algorithm) {
    case "crc32":
      return new RunningCrc(crc32);
    case "crc32c":
      return new RunningCrc(crc32c);
    case "crc64nvme":
      return new Crc64Nvme();
    case "sha1":
    case "sha256":
    case "sha512":
    case "md5":
      return new RunningHash(algorithm);
  }
}
