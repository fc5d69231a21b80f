/** Starts the uploads that the user picked or dropped. One that creates top-level folders first asks about their trash. */

import { effect, signal } from "@preact/signals";
import { rulesAround } from "../../../client/operations/lists.ts";
import { listing } from "../files/listing.ts";
import { topFoldersOf } from "../files/names.ts";
import { isDropFolder } from "../files/own-folders.ts";
import { newTopFolders } from "../files/top-folders.ts";
import { getsTrash, type TrashChoice, turnOnTrash } from "../files/trash-period.ts";
import { guestLink } from "../guest/credentials.ts";
import { nameInVisit } from "../guest/visit.ts";
import { client, owner } from "../session.ts";
import { depositFiles } from "./deposits.ts";
import type { PickedFile } from "./dropped-files.ts";

export interface AskedUpload {
  /** Their paths are full names. */
  readonly files: readonly PickedFile[];
  readonly folders: readonly string[];
}

/** The uploads that wait for an answer, oldest first. */
export const askedUploads = signal<readonly AskedUpload[]>([]);

effect(() => {
  void owner.value;
  askedUploads.value = [];
});

export async function startUpload(picked: readonly PickedFile[], folder: string): Promise<void> {
  if (guestLink !== undefined) return picked.length === 0 ? undefined : depositFiles(nameInVisit(picked));
  const [api, initialOwner] = [client.peek(), owner.peek()];
  const files = picked.map(({ path, file }) => ({ path: folder + path, file }));
  const shown = listing.peek();
  const isKnown = folder !== "" && shown?.folder === folder && shown.entries.length > 0;
  const unknown = isKnown ? [] : topFoldersOf(files.map(({ path }) => path));
  if (api === undefined || unknown.length === 0 || isDropFolder.peek()) return depositFiles(files);
  const find = async () => {
    const missing = await newTopFolders(api, unknown);
    const rules = missing.length === 0 ? [] : (await rulesAround(api, missing)).folders;
    return missing.filter((each) => getsTrash(rules, each, true));
  };
  // Uploads wait during an outage. In doubt the user is asked, unless they go into the open folder.
  const folders = await find().catch(() => (folder === "" ? unknown : []));
  if (owner.peek() !== initialOwner) return;
  if (folders.length === 0) depositFiles(files);
  else askedUploads.value = [...askedUploads.peek(), { files, folders }];
}

export async function confirmUpload({ files, folders }: AskedUpload, choice: TrashChoice): Promise<void> {
  const [api, initialOwner] = [client.peek(), owner.peek()];
  if (api !== undefined && choice !== false) await turnOnTrash(api, await newTopFolders(api, folders), choice);
  if (owner.peek() === initialOwner) depositFiles(files);
}
