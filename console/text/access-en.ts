/** English UI strings for access keys, clients and the "what if" panel. Part of `en.ts`. */

import { bytes, count } from "../format.ts";
import { publishingEn } from "./publish-en.ts";

export const accessEn = {
  publishing: publishingEn,
  whatIf: {
    title: "What if nodes go offline?",
    choose: "Select nodes to see which files would become unreachable.",
    noMajority: "The cluster would lose its majority. Uploads and downloads would fail until enough voters are back.",
    unreachable: (files: number) =>
      `${files === 1 ? "1 file" : `${count(files)} files`} would be unreachable, and would be lost if none of these nodes came back.`,
    atRisk: (files: number) => `${files === 1 ? "1 file" : `${count(files)} files`} would have only one replica left.`,
    noImpact: "All files would stay available, and none would be at risk.",
    folder: "Folder",
    unreachableColumn: "Unreachable",
    atRiskColumn: "At risk",
  },

  title: "Access keys",
  help: "Use an access key instead of your client ID and secret in any app, including S3 tools. Keys can have limited permissions. Create one for each device.",
  limited: "You are signed in with this key, which cannot create other keys.",
  none: "No access keys yet.",
  name: "Key",
  can: "Permissions",
  rights: {
    read: "read only",
    add: "read and add new files",
    write: "read, write and delete",
  },
  folder: "Folder",
  allFiles: "all files",
  expires: "Expires",
  never: "never",
  lastUsed: "Last used",
  unused: "never",

  create: "Create key",
  createDetail: "The secret is shown only once, in the next step.",
  label: "Name",
  folderHelp: "For example, photos/. Leave empty to allow all files.",
  expiryOptions: { "": "Never", 1: "In 1 day", 7: "In 7 days", 30: "In 30 days", 365: "In 1 year" },
  created: "Key created",
  createdHelp: "Save the secret now. It will not be shown again.",
  keyId: "Access key ID",
  secret: "Secret",
  secretSaved: "I have saved it",

  remove: "Remove",
  removeKey: (name: string) => `Remove key ${name}?`,
  removeKeyDetail:
    "The key stops working immediately. Its requests in progress are aborted, and its shared links stop working.",

  clients: "Clients",
  client: "Client",
  files: "Files",
  size: "Size",
  state: "Status",
  states: { active: "active", disabled: "disabled" },
  disable: "Disable",
  enable: "Enable",
  removeClient: (name: string) => `Remove client ${name}?`,
  removeClientDetail: (files: number, size: number) =>
    `This permanently deletes the client, its keys and ${files === 1 ? "1 file" : `${count(files)} files`} (${bytes(size)}).`,
  removing: (remaining: number) => `Files remaining: ${count(remaining)}`,
};
export type AccessText = typeof accessEn;
