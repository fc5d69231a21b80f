import { randomBytes } from "node:crypto";
import { v4 } from "@lukeed/uuid/secure";
import type { Random } from "./clock.ts";

/** Injected randomness: production code uses no other. */
export interface RandomSource {
  /** Uniform in [0, 1), for delays and the like: nothing secret. */
  readonly random: Random;
  /** A UUID v4 that was never drawn before, anywhere. */
  uuid(): string;
  /** Bytes that cannot be guessed. */
  secret(sizeBytes: number): Buffer;
}

export const systemRandom: RandomSource = {
  random: Math.random,
  uuid: v4,
  secret: (sizeBytes) => randomBytes(sizeBytes),
};
