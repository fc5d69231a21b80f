/** Encodes random bytes as a secret, token or id that users can safely pass on a command line. */

/** Returns base64url that never starts with `-`, which `mc` and `aws` would parse as an option. */
export function encodeSecret(bytes: Buffer): string {
  return bytes.toString("base64url").replace(/^-/, "A");
}
