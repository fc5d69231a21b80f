/** English UI strings for the download of a zip archive, in the console and through a link. Part of `en.ts`. */

import { bytes, counted } from "../../format.ts";

export const zipEn = {
  preparing: "Preparing the download…",
  fetching: (share: string, size: number) => `Downloading ${share} of ${bytes(size)}`,
  waiting: "Waiting for the server. The download continues by itself.",
  incomplete: "The zip is saved, but does not have everything",
  partialLink: "This link reaches only a part of the folder. Any other files are left out.",
  partialRights: "You may list only a part of what you chose. Any other files are left out.",
  leftOut: (files: number) =>
    `${counted(files, "file")} could not be read, for lack of access or because ${files === 1 ? "it is" : "they are"} gone:`,
};
