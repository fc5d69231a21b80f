/** SHA-256 digests for tests. */

import { hash } from "node:crypto";
import type { Sha256 } from "../../node/base/ids.ts";

/** In hex, as in records. */
export function sha256Of(bytes: Uint8Array | string): Sha256 {
  return hash("sha256", bytes) as Sha256;
}
