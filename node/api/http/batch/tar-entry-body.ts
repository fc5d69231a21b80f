import { TarError } from "../../../../client/tar/format.ts";
import type { TarReader } from "../../../../client/tar/read.ts";
import { DepositoError } from "../../../base/errors.ts";

/** The bytes of one file of an archive, as its deposit reads them; the next file follows only when it is done with these. */
export class TarEntryBody implements AsyncIterableIterator<Uint8Array> {
  readonly #reader: TarReader;
  readonly #finished = Promise.withResolvers<void>();
  #reading: Promise<unknown> = Promise.resolve();

  constructor(reader: TarReader) {
    this.#reader = reader;
  }

  /** Resolves when no more of it is read. */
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
      this.#finished.resolve(); // who reads the archive on gets the same error
      throw toArchiveError(error);
    }
  }

  async return(): Promise<IteratorResult<Uint8Array, undefined>> {
    await this.#reading.catch(() => undefined);
    this.#finished.resolve();
    return { done: true, value: undefined };
  }
}

/** Why an archive could not be read on, for its client. */
export function toArchiveError(error: unknown): Error {
  if (error instanceof TarError) return new DepositoError("invalid-body", error.message, { cause: error });
  return error instanceof Error ? error : new Error(String(error));
}
