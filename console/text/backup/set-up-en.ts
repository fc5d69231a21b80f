/** The English strings of the dialog that sets up the backup. */

import { count } from "../../format.ts";

export const setUpBackupEn = {
  title: "Set up backup",
  detail:
    "Keeps an extra, encrypted copy of all files in an empty bucket of another S3 service. A folder is left out only if its rules say so.",
  repeatDetail: "To see the recovery key again, repeat the address and key with which the backup was set up.",
  toFolder: "To back up to a second disk instead, run this on the server's machine:",
  toStandby: "For a standby, which can take over from this server, start with this on a second machine:",
  show: "Show",
  address: "Address of the bucket",
  accessKey: "Access key",
  secretKey: "Secret key",
  region: "Region",
  history: "History of deleted and replaced files",
  noHistory: "None",
  start: "Test and start",
  keyTitle: "Save the recovery key",
  keyDetail: "Keep this key, the text below and the keys that it names away from this server. A restore needs them.",
  recoveryKey: "Recovery key",
  restoreCommand: "Restore command",
  keepsVersions: "This bucket keeps versions. Let them expire there, or deleted files will still take space.",
  uploaded: (files: number, total: number) => `${count(files)} of ${count(total)} copied.`,
  standby: {
    following: (name: string) => `${name} is a standby: its machine can take over from this server.`,
    "handing-over": (name: string) => `The server is handing over to its standby ${name}.`,
  },
  backUpNow: "Back up now",
  backingUp: "Backing up…",
  goesOn: "The backup goes on if you close this.",
};
