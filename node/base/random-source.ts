/**
 * The source of random numbers, UUIDs and secrets. It is injected so that tests and the simulator can be deterministic.
 */

import { randomBytes } from "node:crypto";
import { v4 } from "@lukeed/uuid/secure";
import type { Random } from "./clock.ts";

/** The only source of randomness in production code. */
export interface RandomSource {
  /** Uniform in [0, 1), for jitter and similar uses. Not suitable for secrets. */
  readonly random: Random;
  /** Returns a globally unique UUID v4. */
  uuid(): string;
  /** Returns cryptographically secure random bytes. */
  secret(sizeBytes: number): Buffer;
}

export const systemRandom: RandomSource = {
  random: Math.random,
  uuid: v4,
  secret: (sizeBytes) => randomBytes(sizeBytes),
};
