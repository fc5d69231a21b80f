/**
 * Generates an `Idempotency-Key` (a random UUID), which lets nodes apply a retried request only once.
 *
 * A machine cloned from a snapshot produces the same random numbers as its original for minutes. This function
 * therefore mixes in the current time, and avoids Node's `randomUUID`, which generates its random bytes in advance.
 */
export function newIdempotencyKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  const timestamp = new Uint8Array(Float64Array.of(Date.now(), performance.now()).buffer);
  for (const [index, byte] of timestamp.entries()) bytes[index] = (bytes[index] ?? 0) ^ byte;
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `"${hex.replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}"`;
}
