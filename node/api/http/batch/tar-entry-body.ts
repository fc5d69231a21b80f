/** Exposes one entry of an uploaded tar archive as the streaming body of a deposit. */

import { TarError } from "../../../../client/tar/format.ts";
import type { TarReader } from "../../../../client/tar/read.ts";
import { DepositoError } from "../../../base/errors.ts";

/** All entries share one reader, so the next entry may be read only after `finished` resolves. */
export class TarEntryBody implements AsyncIterableIterator<Uint8Array> {
  readonly #reader: TarReader;
  readonly #finished = Promise.withResolvers<void>();
  #reading: Promise<unknown> = Promise.resolve();

  constructor(reader: TarReader) {
    this.#reader = reader;
  }

  /** Resolves when the deposit has stopped reading this entry. */
  get finished(): Promise<void> {
    return this.#finished.promise;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Uint8Array, undefined>> {
    const reading = this.#reader.readChunk();
    this.#reading = reading;
    try {
      const value = await reading;
      if (value !== undefined) return { done: false, value };
      this.#finished.resolve();
      return { done: true, value };
    } catch (error) {
      this.#finished.resolve(); // the next read of the archive gets the same error
      throw toArchiveError(error);
    }
  }

  async return(): Promise<IteratorResult<Uint8Array, undefined>> {
    await this.#reading.catch(() => undefined);
    this.#finished.resolve();
    return { done: true, value: undefined };
  }
}

/** Converts a tar parsing error into an `invalid-body` error for the client. */
export function toArchiveError(error: unknown): Error {
  if (error instanceof TarError) return new DepositoError("invalid-body", error.message, { cause: error });
  return error instanceof Error ? error : new Error(String(error));
}
