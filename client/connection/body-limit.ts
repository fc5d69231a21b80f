/**
 * Estimates the largest request body that can reach the nodes. A proxy limits the size of a body, or the time that it
 * may take, and announces neither. So the library learns the limit from a request that did not pass.
 */

/**
 * The time that one request should take at most. Traefik ends a request after 60 s, so this leaves room for a
 * connection that becomes slower.
 */
export const targetMs = 15_000;
/** A body of this size passes nginx's default limit, and takes less than a minute at 150 kbit/s. */
export const safeBytes = 1024 * 1024;
/** A body of this size is not split any further. */
export const minBytes = 64 * 1024;
/**
 * How long a learned limit holds. It expires, because the connection may become faster, or the proxy's limit be raised.
 */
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
