/**
 * Writes random bytes as a secret, token or id that users pass to other programs: base64url, but never with `-` first,
 * which `mc` and `aws` take for an option.
 */
export function encodeSecret(bytes: Buffer): string {
  return bytes.toString("base64url").replace(/^-/, "A");
}
