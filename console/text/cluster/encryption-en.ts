/** The English UI strings of the Cluster page's section on encryption. */

import { encryptionKeyTexts } from "../../../client/display/encryption-keys.ts";
import { plainFilesTexts } from "../../../client/display/plain-files.ts";

export const encryptionEn = {
  title: "Encryption",
  keys: encryptionKeyTexts.en,
  plain: plainFilesTexts.en,
  table: "Encryption keys",
  columns: { node: "Node", state: "State", key: "Key", otherKey: "Other key" },
  erasure: "Old data",
  existing: "Existing files",
  existingHelp:
    "Turning encryption on in a bucket's or folder's settings affects only new files. This job encrypts the earlier ones.",
  counting: "Counting the files…",
  start: "Encrypt existing files",
  startDetail: "They are encrypted in the background, and keep their ids, times, ETags and locks.",
  running: "The job is running. It goes on if you close this page.",
  progress: "Progress since you opened this section",
  stop: "Stop encrypting",
};
