/** CRC-64/NVME, a checksum that newer S3 SDKs send by default. */

import { createRequire } from "node:module";
import type { createCRC64 } from "hash-wasm";

// The package's entry point would load twenty other algorithms too.
const library = createRequire(import.meta.url)("hash-wasm/dist/crc64.umd.min.js") as {
  createCRC64: typeof createCRC64;
};
/** Creating a hasher is asynchronous, so all checksums of a thread share one, and each keeps its own state. */
const hasher = await library.createCRC64("9a6c9329ac4bc9b5");
const initialState = hasher.save();

export class Crc64Nvme {
  #state = initialState;

  update(bytes: Uint8Array): void {
    this.#state = hasher.load(this.#state).update(bytes).save();
  }

  digest(): Buffer {
    return Buffer.from(hasher.load(this.#state).digest("binary"));
  }
}
