/** The form of a session token, by which nodes and the library tell one from a secret or an admin token. */

export const sessionTokenPrefix = "deposito-session.";
/** A token is longer than any secret that a user may choose, so no secret is mistaken for one. */
export const maxSecretLength = 200;

export function isSessionToken(text: string): boolean {
  return text.length > maxSecretLength && text.startsWith(sessionTokenPrefix);
}
