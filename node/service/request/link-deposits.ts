/** What a link that receives files must keep to beyond its rights, in every way of uploading. */

import { DepositoError } from "../../base/errors.ts";
import type { DepositRequest } from "./file-requests.ts";

/** A refusal whose message is written for a link's guest. The API shows a guest no other reason for a 403. */
export class GuestRefusal extends DepositoError {
  constructor(message: string) {
    super("forbidden", message);
  }
}

/**
 * A guest writes only into a subfolder with a random name, so the refusal of a taken name tells nothing about the files
 * of others. The size must be declared, so that the limit is checked before the body is stored.
 * @throws {GuestRefusal}
 */
export function requireGuestDeposit({
  grant,
  name,
  declaredBytes,
  metadata,
}: Pick<DepositRequest, "grant" | "name" | "declaredBytes" | "metadata">): void {
  const link = grant.key?.link;
  if (link === undefined) return;
  if (!isInVisitFolder(link.folder, name))
    throw new GuestRefusal(
      `this link receives files only in a subfolder for each visit: upload to "${link.folder}YYYY-MM-DD <12 random characters of a-z and 0-9>/"`,
    );
  if (declaredBytes === undefined) throw new GuestRefusal("a link needs the file's size first: send Content-Length");
  if (metadata.replicas !== undefined) throw new GuestRefusal("a link cannot choose the replica count: leave it out");
}

/** Whether a file's name lies in a subfolder that the library's `visitFolder` could have made. */
export function isInVisitFolder(folder: string, name: string): boolean {
  return name.startsWith(folder) && /^\d{4}-\d\d-\d\d(?: [^/]+)? [a-z0-9]{12}\/./su.test(name.slice(folder.length));
}
