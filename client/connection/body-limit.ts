/**
 * What the way to the nodes lets through in one request. A proxy limits the size of a body, or the time that it may
 * take, and announces neither. So the library learns from a request that did not pass.
 */

/** A request should take no longer. Traefik ends one after 60 s, which leaves room for a line that turns slower. */
export const targetMs = 15_000;
/** Passes nginx's default limit, and takes less than a minute at 150 kbit/s. */
export const safeBytes = 1024 * 1024;
/** A body of this size is not split any further. */
export const minBytes = 64 * 1024;
/** The line may become faster, and the proxy's limit may be raised. */
const rememberMs = 10 * 60_000;

/** The size above which a file is sent in pieces, and a batch in halves. At first there is none. */
export class BodyLimit {
  #bytes = Number.POSITIVE_INFINITY;
  #untilMs = 0;

  allows(sizeBytes: number): boolean {
    return sizeBytes <= this.#bytes || performance.now() > this.#untilMs;
  }

  /** Notes that a body of this size did not pass. */
  lowerBelow(sizeBytes: number): void {
    if (this.allows(sizeBytes)) this.#bytes = smallerThan(sizeBytes);
    this.#untilMs = performance.now() + rememberMs;
  }
}

/** The size to try after a body of `sizeBytes` did not pass. */
export function smallerThan(sizeBytes: number): number {
  return Math.max(Math.min(sizeBytes / 2, safeBytes), minBytes);
}

/** A request did not pass because of its size, and its sender must split it. Never leaves the library. */
export class BodyTooLarge extends Error {
  /** The request's idempotency key, if an attempt may have taken effect. */
  readonly usedKey: string | undefined;

  constructor(usedKey: string | undefined) {
    super("the request is too large for a proxy");
    this.usedKey = usedKey;
  }
}
