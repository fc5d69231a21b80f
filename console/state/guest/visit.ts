/**
 * One visit to a link that receives files: its subfolder, and the names that it has given to files. A visit lasts as
 * long as the tab, so that a file that is picked again after a reload gets the same name, and resumes.
 */

import { signal } from "@preact/signals";
import { visitFolder } from "../../../client/base/folder-links.ts";
import { withSuffix } from "../files/names.ts";
import { recall, remember } from "../tab-storage.ts";
import type { PickedFile } from "../transfers/dropped-files.ts";
import { guestLink } from "./credentials.ts";
import { linkFolder } from "./link.ts";

interface Visit {
  readonly guestName: string;
  readonly folder: string;
  /** For each name in the folder, the size and time of the file that has it. */
  readonly files: readonly (readonly [path: string, stamp: string])[];
}

const storageName = `visit ${guestLink?.credentials?.clientId}`;

/** Undefined until the guest picks the first file. */
export const visit = signal(guestLink && recall<Visit>(storageName));
/** What the guest has typed. It becomes part of the subfolder's name. */
export const guestName = signal(visit.peek()?.guestName ?? "");

/**
 * Gives the files their full names. A guest can replace nothing, and phones call many photos `image.jpg`, so another
 * file with a used name gets a number.
 */
export function nameInVisit(picked: readonly PickedFile[]): readonly PickedFile[] {
  const folder = visit.peek()?.folder ?? visitFolder(linkFolder.peek(), guestName.peek());
  const stamps = new Map(visit.peek()?.files);
  const named = picked.map(({ path, file }) => {
    const stamp = path.endsWith("/") ? "" : `${file.size} ${file.lastModified}`;
    let free = path;
    for (let number = 2; (stamps.get(free) ?? stamp) !== stamp; number++) free = withSuffix(path, number);
    stamps.set(free, stamp);
    return { path: folder + free, file };
  });
  visit.value = { guestName: guestName.peek(), folder, files: [...stamps] };
  remember(storageName, visit.peek());
  return named;
}

/** Returns the name to try next, for a file whose name has turned out to hold other or unknown bytes. */
export function nextNameInVisit(name: string, file: File): string {
  const path = withSuffix(name.slice(visit.peek()?.folder.length), 2);
  return (nameInVisit([{ path, file }])[0] as PickedFile).path;
}

/** A guest cannot read a record, so the tab keeps the digest of each file that the server has confirmed. */
export function rememberDigest(name: string, sha256: string): void {
  if (guestLink !== undefined) remember(`digest ${name}`, sha256);
}

export function recallDigest(name: string): string | undefined {
  return recall<string>(`digest ${name}`);
}
