/** The texts about files that are still plain although encryption is on. */

import { plainFilesTexts } from "../../client/display/plain-files.ts";

export const englishPlainFiles = {
  ...plainFilesTexts.en,
  howTo: "to encrypt them: deposito encryption existing --start",
  running: "they are being encrypted in the background; to see how far: deposito encryption existing",
};

export const portuguesePlainFiles: typeof englishPlainFiles = {
  ...plainFilesTexts.pt,
  howTo: "para criptografá-los: deposito encryption existing --start",
  running: "a criptografia está em andamento em segundo plano; para acompanhar: deposito encryption existing",
};
