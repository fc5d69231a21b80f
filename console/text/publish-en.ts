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
  s3Address: "Public S3 address",
  s3AddressHelp:
    "The server is behind a proxy, and does not know at which address people reach its S3 port. This browser remembers what you enter. To set it for everyone, start the server with MINIO_SERVER_URL.",
  s3AddressInvalid: "Enter an address such as https://s3.example.org.",
  awaitsS3Address: "This folder is public. Enter the public S3 address to see its link.",
};
export type PublishingText = typeof publishingEn;
