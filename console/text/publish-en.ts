/** English UI strings for publishing folders. Part of `access-en.ts`. */

import { bytes, count } from "../format.ts";

export const publishingEn = {
  willExpose: (files: number, size: number) =>
    files === 0
      ? "This folder is empty. Anyone will be able to read the files that you add to it, without signing in."
      : `Anyone will be able to read ${files === 1 ? "1 file" : `${count(files)} files`} (${bytes(size)}) without signing in, and all files that you add later.`,
  filesAt: "Anyone who knows the name of a public file can read it at:",
  fileName: "file name",
  noFrontPage: "The folder itself has no link. To get one, allow anyone to list files, or set an index page.",
  noIndexPage: (page: string) => `The index page ${page} does not exist in this folder, or is not public.`,
  listHelp: "The folder's link then opens a page that lists its files and subfolders.",
};
export type PublishingText = typeof publishingEn;
