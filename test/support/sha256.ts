import { hash } from "node:crypto";
import type { Sha256 } from "../../node/base/ids.ts";

/** In hex, as records name it. */
export function sha256Of(bytes: Uint8Array | string): Sha256 {
  return hash("sha256", bytes) as Sha256;
}
