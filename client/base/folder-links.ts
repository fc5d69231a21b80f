/** What nodes and clients both know about links to folders: their limits, and the subfolder of a guest's visit. */

export const linkKinds = ["view", "upload"] as const;
export type LinkKind = (typeof linkKinds)[number];

export const defaultLinkSeconds = 7 * 86_400;
export const maxLinkSeconds = 365 * 86_400;
export const defaultLinkLimitBytes = 10 * 1024 ** 3;

const maxGuestNameLength = 60;
const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789";

/**
 * Makes up the subfolder that one visit to an upload link sends its files to: `inbox/2027-01-04 Ana k3x9q0b7m2zd/`.
 * Nobody can guess it, so no guest can learn of another's file from a refused name. The date is in UTC.
 */
export function visitFolder(folder: string, guestName = "", now: Date = new Date()): string {
  const random = Array.from(crypto.getRandomValues(new Uint32Array(12)), (value) => alphabet[value % alphabet.length]);
  const name = Array.from(guestName.replace(/[\p{C}\s/\\]+/gu, " ").trim())
    .slice(0, maxGuestNameLength)
    .join("")
    .trim();
  return `${folder}${now.toISOString().slice(0, 10)}${name && ` ${name}`} ${random.join("")}/`;
}
