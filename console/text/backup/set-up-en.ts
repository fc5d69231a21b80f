/** The English strings of the dialog that sets up the backup. */

import { count } from "../../format.ts";

export const setUpBackupEn = {
  title: "Set up backup",
  detail:
    "Keeps an extra, encrypted copy of all files in an empty bucket of another S3 store. Folders with a Remote rule follow that rule instead.",
  repeatDetail: "To see the recovery key again, repeat the address and key with which the backup was set up.",
  show: "Show",
  address: "Address of the bucket",
  accessKey: "Access key",
  secretKey: "Secret key",
  region: "Region",
  start: "Test and start",
  keyTitle: "Save the recovery key",
  keyDetail:
    "Keep this key and command away from this server, with the bucket's key and any encryption key. A restore needs them.",
  recoveryKey: "Recovery key",
  restoreCommand: "Restore command",
  keepsVersions: "This bucket keeps versions. Let them expire there, or deleted files will still take space.",
  uploaded: (files: number, total: number) => `${count(files)} of ${count(total)} copied.`,
  goesOn: "The backup goes on if you close this.",
};
